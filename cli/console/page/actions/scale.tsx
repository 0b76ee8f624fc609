/** Sets the number of a service's tasks. */
import { useState } from 'preact/hooks';
import { MAX_REPLICAS } from '../../../../protocol/base/formats/spec.ts';
import { call } from '../connection/index.ts';
import { Field } from '../parts/index.ts';
import { hasJobMode } from '../parts/tones.ts';
import { type ActionProps, ConfirmChange, useChange } from './change.tsx';
import { followScale } from './outcomes.ts';

export function Scale({ service, onClose }: ActionProps) {
  const change = useChange(service);
  const { id, name, autoscale, version } = change.read;
  const desired = autoscale?.min ?? change.read.replicasWhenStarted ?? change.read.desired;
  const [text, setText] = useState(String(desired));
  const replicas = /^\d+$/.test(text) && Number(text) <= MAX_REPLICAS ? Number(text) : null;
  const isNew = replicas !== null && replicas !== desired;
  const body = { replicas: Number(text), version };
  const run = async () => {
    followScale(
      `Scale ${name} to ${replicas}`,
      await call('POST /services/:service/scale', { params: { service: id }, body }),
    );
  };
  return (
    <ConfirmChange
      change={change}
      route="POST /services/:service/scale/plan"
      body={isNew ? body : null}
      title={`Scale ${name}`}
      verb="Scale"
      command={['shoal', 'scale', `${name}=${replicas ?? 'N'}`]}
      run={run}
      onClose={onClose}
    >
      <Field
        label={hasJobMode(service) ? 'Runs to complete' : autoscale ? 'Minimum of replicas' : 'Replicas'}
        hint={
          replicas === null
            ? `Enter a whole number from 0 to ${MAX_REPLICAS}.`
            : `Currently ${desired}. The next deploy may reset it to the number in the compose file.`
        }
      >
        <input
          type="number"
          min={0}
          step={1}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </Field>
    </ConfirmChange>
  );
}
