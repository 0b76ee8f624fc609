/** Stops or starts a stack or a service. */
import { useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../protocol/base/contract/api.ts';
import { call } from '../connection/index.ts';
import { Button, Confirm } from '../parts/index.ts';
import { followAll } from './outcomes.ts';

const SAID = {
  stop: 'The tasks stop, each service after those that depend on it. Replicas, domains and volumes are kept, and scheduled jobs do not run.',
  start:
    'The tasks start in the order of depends_on, with the stopped services that they need. Finished jobs do not run again.',
};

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
        <Confirm
          title={`${label} ${name}`}
          verb={label}
          command={['shoal', ...(id.startsWith('stack:') ? ['stack'] : []), verb, name]}
          run={run}
          onClose={() => setVerb(null)}
          isDanger={verb === 'stop'}
        >
          <p>{SAID[verb]}</p>
        </Confirm>
      )}
    </>
  );
}
