/** Sets or removes one environment variable of a service. */

import { useState } from 'preact/hooks';
import { REDACTED_TEXT } from '../../../../protocol/base/formats/passwords.ts';
import { Confirm, Field } from '../parts/index.ts';
import { updateService } from './backup-first.tsx';
import { type ActionProps, Effects, isDisruptive, useChange } from './change.tsx';
import { Differences } from './differences.tsx';
import { releaseEffects } from './effects.ts';
import { runRelease } from './outcomes.ts';

/** `values`: the present variables, as far as the user has asked to see them. */
type Props = ActionProps & { variable: string; values: ReadonlyMap<string, string> };

export function ChangeVariable({ service, variable, values, onClose }: Props) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const [key, setKey] = useState(variable);
  const [value, setValue] = useState((values.get(variable) !== REDACTED_TEXT && values.get(variable)) || '');
  const [isRemoved, setRemoved] = useState(false);
  const before = values.get(key) ?? null;
  // An empty field must not overwrite a hidden value, since the user may have meant no change.
  const isReady =
    /^[^=\s]+$/.test(key) && (isRemoved || (before !== value && (before !== REDACTED_TEXT || value !== '')));
  const effects = change.update && releaseEffects(change.subject, change.update);
  const run = async () => {
    const body = { version, ...(isRemoved ? { envRemove: [key] } : { envAdd: [`${key}=${value}`] }) };
    await runRelease(id, `${isRemoved ? 'Remove' : 'Set'} ${key}`, () => updateService(id, body));
  };
  const text = { class: 'mono', spellcheck: false, autocapitalize: 'off', autocomplete: 'off' } as const;
  return (
    <Confirm
      title={variable ? `Change ${variable} of ${name}` : `Add a variable to ${name}`}
      verb="Update"
      command={['shoal', 'update', name, ...(isRemoved ? ['--env-rm', key] : ['--env', `${key}=${value}`])]}
      run={run}
      onClose={onClose}
      isReady={isReady && effects !== undefined}
      isDanger={isDisruptive(effects)}
    >
      {!variable && (
        <Field label="Name">
          <input {...text} value={key} onInput={(event) => setKey(event.currentTarget.value.trim())} />
        </Field>
      )}
      <Field label="Value" hint="The next deploy resets the variables to those in the compose file.">
        <input
          {...text}
          value={value}
          disabled={isRemoved}
          onInput={(event) => setValue(event.currentTarget.value)}
        />
      </Field>
      {variable && (
        <label class="row">
          <input type="checkbox" checked={isRemoved} onChange={() => setRemoved(!isRemoved)} /> Remove the
          variable
        </label>
      )}
      {isReady && (
        <Differences differences={[{ key, before, after: isRemoved ? null : value, isPrivate: false }]} />
      )}
      <Effects change={change} effects={effects} />
    </Confirm>
  );
}
