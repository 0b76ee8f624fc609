/** Sets or removes one environment variable of a service. */

import { useState } from 'preact/hooks';
import { REDACTED_TEXT } from '../../../../protocol/base/formats/passwords.ts';
import { Field } from '../parts/index.ts';
import { updateService } from './backup-first.tsx';
import { type ActionProps, ConfirmChange, useChange } from './change.tsx';
import { Differences } from './differences.tsx';
import { runRelease } from './outcomes.ts';

const MAX_ROWS = 8;

/** `values`: the present variables, as far as the user has asked to see them. */
type Props = ActionProps & { variable: string; values: ReadonlyMap<string, string> };

export function ChangeVariable({ service, variable, values, onClose }: Props) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const [key, setKey] = useState(variable);
  const [value, setValue] = useState((values.get(variable) !== REDACTED_TEXT && values.get(variable)) || '');
  const [isRemoved, setRemoved] = useState(false);
  const before = values.get(key) ?? null;
  // A browser turns every line end of a field into \n.
  const lineEnd = /\r\n?|\n/.exec(before ?? '')?.[0] ?? '\n';
  // An empty field must not overwrite a hidden value, since the user may have meant no change.
  const isKept = !isRemoved && (before === value || (before === REDACTED_TEXT && value === ''));
  const nameFault = /^[^=\s]+$/.test(key) ? null : 'Enter a name without spaces or "=".';
  const fault = nameFault ?? (isKept ? 'Enter a new value.' : null);
  const body = { version, ...(isRemoved ? { envRemove: [key] } : { envAdd: [`${key}=${value}`] }) };
  const text = { class: 'mono', spellcheck: false, autocapitalize: 'off', autocomplete: 'off' } as const;
  return (
    <ConfirmChange
      change={change}
      route="POST /services/:service/update/plan"
      body={fault ? null : body}
      title={variable ? `Change ${variable} of ${name}` : `Add a variable to ${name}`}
      verb="Update"
      command={['shoal', 'update', name, ...(isRemoved ? ['--env-rm', key] : ['--env', `${key}=${value}`])]}
      run={(query) =>
        runRelease(id, `${isRemoved ? 'Remove' : 'Set'} ${key}`, () => updateService(id, body, query))
      }
      onClose={onClose}
    >
      {!variable && (
        <Field label="Name">
          <input {...text} value={key} onInput={(event) => setKey(event.currentTarget.value.trim())} />
        </Field>
      )}
      <Field label="Value" hint="The next deploy resets the variables to those in the compose file.">
        <textarea
          {...text}
          rows={Math.min(MAX_ROWS, value.split('\n').length)}
          value={value}
          disabled={isRemoved}
          onInput={(event) => setValue(event.currentTarget.value.replaceAll('\n', lineEnd))}
        />
      </Field>
      {variable && (
        <label class="row">
          <input type="checkbox" checked={isRemoved} onChange={() => setRemoved(!isRemoved)} /> Remove the
          variable
        </label>
      )}
      {fault ? (
        <p class="muted">{fault}</p>
      ) : (
        <Differences differences={[{ key, before, after: isRemoved ? null : value, isPrivate: false }]} />
      )}
    </ConfirmChange>
  );
}
