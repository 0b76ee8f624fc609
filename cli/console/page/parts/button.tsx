/** Buttons and labelled fields. */

import type { ComponentChildren, ComponentProps } from 'preact';
import { restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { link } from '../connection/index.ts';
import { whyNoChange } from '../frame/view.ts';
import { Icon, type IconName } from './icon.tsx';

type ButtonProps = ComponentProps<'button'> & {
  kind?: 'primary' | 'danger' | 'quiet' | undefined;
  icon?: IconName;
  /**
   * The button changes the mesh, so it is disabled in a read-only console and without a host. `admin`: also
   * for a deployer of the stack.
   */
  changes?: boolean | 'admin';
};

export function Button({ kind, icon, changes, children, ...rest }: ButtonProps) {
  const isAbove = changes === 'admin' && restrictedUser(link.value.user);
  const refusal = changes ? (whyNoChange.value ?? (isAbove && 'Only an admin may do this')) : null;
  return (
    <button
      type="button"
      class={`button ${kind ?? ''}`}
      {...rest}
      {...(refusal ? { disabled: true, title: refusal } : {})}
    >
      {icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

interface FieldProps {
  label: string;
  hint?: ComponentChildren;
  children: ComponentChildren;
}

export const Field = ({ label, hint, children }: FieldProps) => (
  // biome-ignore lint/a11y/noLabelWithoutControl: the control is the child
  <label class="field">
    <span>{label}</span>
    {children}
    {hint && <small>{hint}</small>}
  </label>
);
