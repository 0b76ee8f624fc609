/** The variables of a service. Any of them may be a password, so none is shown until the user asks. */

import { useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import { REDACTED_TEXT } from '../../../../../protocol/base/formats/passwords.ts';
import { restrictedUser } from '../../../../../protocol/base/formats/rights.ts';
import { ChangeVariable } from '../../actions/variable.tsx';
import { link } from '../../connection/index.ts';
import { Button, Section } from '../../parts/index.ts';

interface Props {
  service: ServiceInfo;
  variables: readonly string[];
  /** applies to the values of all settings, since a variable may have been put into any of them */
  isShown: boolean;
  setShown(isShown: boolean): void;
}

export function Environment({ service, variables, isShown, setShown }: Props) {
  const [chosen, choose] = useState<string | null>(null);
  const { isReadOnly, user } = link.value;
  const values = new Map(
    variables.map((variable) => {
      const [name = '', ...value] = variable.split('=');
      return [name, isShown && !restrictedUser(user) ? value.join('=') : REDACTED_TEXT];
    }),
  );
  const actions = (
    <>
      {!isReadOnly && (
        <Button onClick={() => setShown(!isShown)}>{isShown ? 'Hide values' : 'Show values'}</Button>
      )}
      <Button changes onClick={() => choose('')}>
        Add
      </Button>
    </>
  );
  const note = restrictedUser(user)
    ? 'Only an admin sees the values of variables'
    : isReadOnly
      ? 'A read-only console shows no values'
      : !isShown && 'The command and the labels are hidden too';
  return (
    <Section title="Environment" note={note} actions={actions}>
      {values.size === 0 ? (
        <span class="muted">No variables besides those of the image</span>
      ) : (
        <dl class="pairs">
          {[...values].map(([name, value]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd class="variable">
                <span>{value}</span>
                <Button changes kind="quiet" aria-label={`Change ${name}`} onClick={() => choose(name)}>
                  Change
                </Button>
              </dd>
            </div>
          ))}
        </dl>
      )}
      {chosen !== null && (
        <ChangeVariable service={service} variable={chosen} values={values} onClose={() => choose(null)} />
      )}
    </Section>
  );
}
