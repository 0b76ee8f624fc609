/** Stops or starts a stack or a service. */
import { useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../protocol/base/contract/api.ts';
import { call } from '../connection/index.ts';
import { Button, ConfirmPlanned } from '../parts/index.ts';
import { followAll } from './outcomes.ts';

/** `id`: that of the service, or `stack:NAME`. */
export function StopButtons({ id, name, services }: { id: string; name: string; services: ServiceInfo[] }) {
  const [verb, setVerb] = useState<'stop' | 'start' | null>(null);
  const label = verb === 'stop' ? 'Stop' : 'Start';
  const run = async () => {
    const answer = await call(verb === 'stop' ? 'POST /stop' : 'POST /start', { body: { names: [id] } });
    followAll(id, `${label} ${name}`, answer, answer.data);
  };
  return (
    <>
      {services.some(({ stopped }) => stopped) && (
        <Button changes kind="primary" onClick={() => setVerb('start')}>
          Start
        </Button>
      )}
      {services.some(({ stopped }) => !stopped) && (
        <Button changes onClick={() => setVerb('stop')}>
          Stop
        </Button>
      )}
      {verb && (
        <ConfirmPlanned
          route={verb === 'stop' ? 'POST /stop/plan' : 'POST /start/plan'}
          input={{ body: { names: [id] } }}
          title={`${label} ${name}`}
          verb={label}
          command={['shoal', ...(id.startsWith('stack:') ? ['stack'] : []), verb, name]}
          run={run}
          onClose={() => setVerb(null)}
          isDanger={verb === 'stop'}
        />
      )}
    </>
  );
}
