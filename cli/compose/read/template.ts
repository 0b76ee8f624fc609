/** Rejects invalid Docker templates in texts that hosts fill in. */
import { templateFault } from '../../../protocol/base/formats/templates.ts';
import type { Value } from './tree.ts';
import { reject, type Scope } from './values.ts';

export const refuseTemplate = (text: string | null, value: Value, scope: Scope): void => {
  const fault = templateFault(text ?? '');
  if (fault !== undefined) reject(value, scope, fault);
};
