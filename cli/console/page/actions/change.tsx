/** The parts that the confirmations of all changes of a service share. */
import { useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../protocol/base/contract/api.ts';
import type { InputOf } from '../connection/index.ts';
import { Button, ConfirmPlanned, Notice, useCall } from '../parts/index.ts';
import type { PlanRoute } from '../parts/planned.tsx';
import './actions.css';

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
  return { read, readAgain: live.version === read.version ? null : () => setRead(live) };
}

type ChangeProps<R extends PlanRoute> = Omit<Parameters<typeof ConfirmPlanned<R>>[0], 'input'> & {
  change: ReturnType<typeof useChange>;
  /** null while the dialog's fields describe no change */
  body: InputOf<R>['body'] | null;
};

export function ConfirmChange<R extends PlanRoute>({ change, body, children, ...rest }: ChangeProps<R>) {
  const { read, readAgain } = change;
  const input = body && !readAgain ? { params: { service: read.id }, body } : null;
  return (
    <ConfirmPlanned {...rest} input={input}>
      {children}
      {readAgain && (
        <Notice tone="warn">
          <div class="outcome">
            <span>{read.name} has changed since this dialog opened.</span>
            <Button onClick={readAgain}>Reload</Button>
          </div>
        </Notice>
      )}
    </ConfirmPlanned>
  );
}
