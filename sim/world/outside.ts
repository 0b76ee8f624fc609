/**
 * The world outside the mesh, which duties call: receivers of alerts, and whatever a scenario adds to `acts`.
 */
import type { AlertMessage, AlertTarget } from '../../protocol/base/contract/notify.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import type { DeliveryAction } from '../../protocol/control/duties/types/delivery.ts';
import { simulateScenarios } from '../../protocol/control/whatif/answer.ts';
import type { WhatIfScenario } from '../../protocol/control/whatif/scenario.ts';
import type { Host } from '../machine/host.ts';

export interface Received {
  at: Millis;
  target: AlertTarget;
  /** the sender, and the core that has sent it */
  host: Host;
  state: State;
  message: AlertMessage;
}

export interface Outside {
  /** the calls by type of duty */
  acts: Record<string, (host: Host, action: never) => ActionOutcome>;
  /** time until the outcome of a call reaches the core */
  answerMs: Millis;
  /** the time until which each receiver is down, by its URL */
  downUntil: Map<string, Millis>;
  /** hosts that reach no receiver */
  offline: Set<Host>;
  received: Received[];
}

const coreOf = (host: Host): State => host.agent!.loop.read((state) => state);

function delivery(host: Host, { target, message }: DeliveryAction): ActionOutcome {
  const { now, outside } = host.world;
  if (outside.offline.has(host) || now < (outside.downUntil.get(target.url) ?? 0))
    return { ok: false, error: 'connection refused' };
  outside.received.push({ at: now, target, host, state: coreOf(host), message });
  return { ok: true };
}

function room(host: Host, questions: WhatIfScenario[]): ActionOutcome {
  const steps = simulateScenarios(coreOf(host), questions, new Map());
  for (;;) {
    const step = steps.next();
    if (step.done) return { ok: true, result: step.value };
  }
}

export const createOutside = (): Outside => ({
  acts: { delivery, room },
  answerMs: 100,
  downUntil: new Map(),
  offline: new Set(),
  received: [],
});
