/** The button that recovers a stack. It asks first, with the plan that the agent has made. */

import { signal } from '@preact/signals';
import type { RecoveryPlan } from '../../../../protocol/base/contract/recovery.ts';
import {
  acceptRecovery,
  recoveredImageText,
  recoveryRow,
  waitingVolumeLines,
} from '../../../../protocol/base/words/recovery.ts';
import { runOperation } from '../connection/operation.ts';
import { now } from '../frame/clock.ts';
import { Button } from './button.tsx';
import { Sentence } from './command.tsx';
import { Confirm, Dialog } from './dialog.tsx';
import { Notice } from './state.tsx';
import { useCall } from './use-call.ts';
import { messageOf } from './words.ts';

/** The dialog is not part of its button, which vanishes with the problem that the recovery ends. */
const shown = signal<{ stack: string; result?: RecoveryPlan } | null>(null);

function close(): void {
  shown.value = null;
}

const Warnings = ({ texts }: { texts: string[] }) =>
  texts.map((text) => (
    <Notice key={text} tone="bad">
      <Sentence text={text} />
    </Notice>
  ));

function Result({ stack, result }: { stack: string; result: RecoveryPlan }) {
  const waiting = waitingVolumeLines(result);
  const input = waiting.length > 0 ? null : { params: { stack } };
  const { data, error } = useCall('GET /failovers/:stack', input, [now.value]);
  const failure = error
    ? messageOf(error)
    : data?.hasFailed && `${stack} is not serving yet: ${data.waitsFor}`;
  return (
    <Dialog title={`Recovery of ${stack}`} onClose={close}>
      {result.volumes.map(recoveryRow).map(([name, source]) => (
        <p key={name}>
          {name} has got {source}.
        </p>
      ))}
      <Warnings texts={failure ? [failure] : waiting} />
      {data?.waitsFor === null && <Notice tone="ok">{stack} is running</Notice>}
      {data?.waitsFor && !failure && <p class="muted">Waiting: {data.waitsFor}</p>}
    </Dialog>
  );
}

function Question({ stack }: { stack: string }) {
  const params = { stack };
  const { data: plan, error } = useCall('GET /stacks/:stack/recover', { params });
  async function run(): Promise<void> {
    const body = plan ? acceptRecovery(plan) : {};
    const result = await runOperation<RecoveryPlan>('POST /stacks/:stack/recover', { params, body });
    shown.value = { stack, result };
  }
  const warnings = error ? [messageOf(error)] : plan ? waitingVolumeLines(plan) : [];
  const notes = plan ? [...plan.images.map(recoveredImageText), ...plan.notes] : [];
  return (
    <Confirm
      title={`Recover ${stack}`}
      verb="Recover"
      command={['shoal', 'recover', stack]}
      run={run}
      onClose={() => shown.value?.result ?? close()}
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
      <Warnings texts={warnings} />
    </Confirm>
  );
}

export function RecoveryDialog() {
  if (!shown.value) return null;
  const { stack, result } = shown.value;
  return result ? <Result stack={stack} result={result} /> : <Question stack={stack} />;
}

/** `stack` may also be the name of a service that has no stack. */
export function RecoverStackButton({ stack }: { stack: string }) {
  function open(): void {
    shown.value = { stack };
  }
  return (
    <Button changes="admin" aria-label={`Recover ${stack}`} onClick={open}>
      Recover
    </Button>
  );
}
