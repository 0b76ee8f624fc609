/** Makes the event of an agent's start, and remembers a boot as the cause of the tasks that start again. */

import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { emitEvent } from '../../membership/verdict/mesh-event.ts';
import { formatDuration } from '../../rows/trust/certificate.ts';

const CAUSES = {
  reboot: 'the host has booted after an orderly shutdown',
  'power-cut': 'the host has booted after a power cut or a crash',
  killed: 'the previous agent was killed or crashed, for example because memory ran out',
  upgrade: 'another version was installed',
  restart: 'the previous agent was stopped',
} as const;

export interface AgentStart {
  cause: keyof typeof CAUSES;
  /** time since the last agent's last sign of life; absent: unknown */
  awayMs?: Millis;
}

export function recordAgentStart(state: State, { cause, awayMs = -1 }: AgentStart): void {
  if (cause === 'reboot' || cause === 'power-cut') state.local.bootCause = CAUSES[cause];
  // A clock without a battery may be behind after a boot.
  const span = awayMs < 120_000 ? `${Math.round(awayMs / 1000)} s` : formatDuration(awayMs);
  const away = awayMs < 0 ? '' : `; the last sign of life was ${span} ago`;
  emitEvent(state, { kind: 'agent.started', detail: cause, cause: `${CAUSES[cause]}${away}` });
}
