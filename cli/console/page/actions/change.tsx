/** The parts that the confirmations of all changes of a service share. */
import { useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../protocol/base/contract/api.ts';
import { mesh } from '../connection/index.ts';
import { Button, Facts, Failed, Icon, Loading, Notice, useCall } from '../parts/index.ts';
import './actions.css';
import type { Effect, Subject } from './effects.ts';

export interface ActionProps {
  service: ServiceInfo;
  onClose: () => void;
}

export const useVersions = ({ id, version, wentBack }: ServiceInfo) =>
  useCall('GET /services/:service/history', { params: { service: id }, query: { details: true } }, [
    version,
    wentBack,
  ]);

/**
 * Keeps the service as it was when the dialog opened. A change names that version, so the agent refuses it
 * after another change (rule R4).
 */
export function useChange(live: ServiceInfo) {
  const [read, setRead] = useState(live);
  const history = useVersions(read);
  const { tasks = [], services: all = [] } = mesh.value ?? {};
  const subject: Subject = {
    service: { ...read, running: live.running },
    tasks: tasks.filter(({ serviceId }) => serviceId === live.id),
    all,
  };
  return {
    read,
    history,
    subject,
    /** how an update replaces the tasks; undefined until the agent has said so */
    update: history.data?.find(({ current }) => current)?.details?.replacement,
    readAgain: live.version === read.version ? null : () => setRead(live),
  };
}

/** Lists what will happen, or why that is not known. */
export function Effects({
  change,
  effects,
}: {
  change: ReturnType<typeof useChange>;
  effects: Effect[] | undefined;
}) {
  const { read, history, readAgain } = change;
  if (history.error) return <Failed error={history.error} retry={history.reload} />;
  if (!history.data) return <Loading />;
  return (
    <>
      {effects && (
        <div class="effects">
          <Facts
            facts={effects.map((effect) => [effect.subject, <EffectText key={effect.subject} {...effect} />])}
          />
        </div>
      )}
      {readAgain && (
        <Notice tone="warn">
          <div class="outcome">
            <span>{read.name} has changed since this dialog opened.</span>
            <Button onClick={readAgain}>Reload</Button>
          </div>
        </Notice>
      )}
    </>
  );
}

const EffectText = ({ text, hurts }: Effect) => (
  <span class={hurts ? 'effect-hurts' : ''}>
    {hurts && <Icon name="warn" />}
    {text}
  </span>
);

export const isDisruptive = (effects: Effect[] | undefined): boolean =>
  effects?.some((one) => one.hurts) === true;
