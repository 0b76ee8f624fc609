/** The button that recovers a stack. It asks first, with the plan that the agent has made. */
import { useState } from 'preact/hooks';
import type { RecoveryPlan } from '../../../../protocol/base/contract/recovery.ts';
import { acceptRecovery, recoveredImageText, recoveryRow } from '../../../../protocol/base/words/recovery.ts';
import { runOperation } from '../connection/operation.ts';
import { Button } from './button.tsx';
import { Sentence } from './command.tsx';
import { Confirm } from './dialog.tsx';
import { Notice } from './state.tsx';
import { useCall } from './use-call.ts';
import { messageOf } from './words.ts';

const waitingLines = ({ waiting }: RecoveryPlan): string[] =>
  waiting.map(({ name, why }) => `${name} keeps waiting: ${why}`);

function Question({ stack, onClose }: { stack: string; onClose: () => void }) {
  const params = { stack };
  const { data: plan, error } = useCall('GET /stacks/:stack/recover', { params });
  async function run(): Promise<void> {
    const body = plan ? acceptRecovery(plan) : {};
    const result = await runOperation<RecoveryPlan>('POST /stacks/:stack/recover', { params, body });
    if (result.waiting.length > 0) throw new Error(waitingLines(result).join('; '));
  }
  const warnings = error ? [messageOf(error)] : plan ? waitingLines(plan) : [];
  const notes = plan ? [...plan.images.map(recoveredImageText), ...plan.notes] : [];
  return (
    <Confirm
      title={`Recover ${stack}`}
      verb="Recover"
      command={['shoal', 'recover', stack]}
      run={run}
      onClose={onClose}
      isDanger
      isReady={Boolean(plan?.volumes.length || plan?.images.length)}
    >
      {!plan && !error && <p class="muted">Looking for the newest data…</p>}
      {plan?.volumes.map(recoveryRow).map(([name, source, host, loses]) => (
        <p key={name}>
          {name} gets {source}
          {host === '-' ? '' : ` on ${host}`}. <strong>You lose {loses}.</strong>
        </p>
      ))}
      {notes.map((note) => (
        <p key={note} class="muted">
          <Sentence text={note} />
        </p>
      ))}
      {warnings.map((warning) => (
        <Notice key={warning} tone="bad">
          <Sentence text={warning} />
        </Notice>
      ))}
    </Confirm>
  );
}

/** `stack` may also be the name of a service that has no stack. */
export function RecoverStackButton({ stack }: { stack: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button changes="admin" aria-label={`Recover ${stack}`} onClick={() => setOpen(true)}>
        Recover
      </Button>
      {isOpen && <Question stack={stack} onClose={() => setOpen(false)} />}
    </>
  );
}
