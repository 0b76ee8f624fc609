/** Sets the number of a service's tasks. */
import { useState } from 'preact/hooks';
import { call } from '../connection/index.ts';
import { Confirm, Field } from '../parts/index.ts';
import { type ActionProps, Effects, isDisruptive, useChange } from './change.tsx';
import { hasJobMode, scaleEffects } from './effects.ts';
import { followScale } from './outcomes.ts';

export function Scale({ service, onClose }: ActionProps) {
  const change = useChange(service);
  const { id, name, autoscale, version } = change.read;
  const desired = autoscale?.min ?? change.read.desired;
  const [text, setText] = useState(String(desired));
  const replicas = /^\d{1,9}$/.test(text) ? Number(text) : null;
  const isNew = replicas !== null && replicas !== desired;
  const effects = isNew && change.update ? scaleEffects(change.subject, change.update, replicas) : undefined;
  const run = async () => {
    const body = { replicas: Number(text), version };
    followScale(
      `Scale ${name} to ${replicas}`,
      await call('POST /services/:service/scale', { params: { service: id }, body }),
    );
  };
  return (
    <Confirm
      title={`Scale ${name}`}
      verb="Scale"
      command={['shoal', 'scale', `${name}=${replicas ?? 'N'}`]}
      run={run}
      onClose={onClose}
      isReady={effects !== undefined}
      isDanger={isDisruptive(effects)}
    >
      <Field
        label={hasJobMode(service) ? 'Runs to complete' : autoscale ? 'Minimum of replicas' : 'Replicas'}
        hint={
          replicas === null
            ? 'Enter a whole number, 0 or more.'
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
      <Effects change={change} effects={effects} />
    </Confirm>
  );
}
