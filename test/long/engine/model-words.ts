/** The parts of steps. */
import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import { BEHAVIOURS, type BehaviourName, imageOf } from './model-behaviours.ts';
import type { Side } from './model-side.ts';

/** Time that a side has for each event: many times what a busy machine takes. */
export const LIMIT_MS = 180_000;

/** One operation, and the events that the agent gets after it. */
export interface Step {
  what: string;
  act: (side: Side) => unknown;
  tells: string[];
  /** lines that may come instead, if two things race in a real engine too */
  orTells?: string[];
  /** lines that may or may not come, depending on which side is faster */
  may?: string[];
  /** shortest time from the operation to the last of `tells`, in ms */
  leastMs?: number;
  /** the engine does not answer after this step, so its containers are compared at a later one */
  isBlind?: true;
}

/** Steps that build on each other. Each chapter begins with an empty engine and a new agent. */
export interface Chapter {
  what: string;
  steps: Step[];
}

type Over = Partial<ContainerPlan>;

export const start =
  (name: string, behaviour: BehaviourName, over: Over = {}) =>
  (side: Side) =>
    side.perform({ op: 'start', container: planOf(name, behaviour, over) });
export const stop =
  (name: string, graceMs = 0, claim = `${name}|1`) =>
  (side: Side) =>
    side.perform({ op: 'stop', name, claim, graceMs });
/** Stops a container and keeps it. */
export const stopAndKeep =
  (name: string, graceMs = 0) =>
  (side: Side) =>
    side.perform({ op: 'stop', name, claim: `${name}|1`, graceMs, keep: true });
export const pull = (image: string) => (side: Side) => side.perform({ op: 'pull', image });
export const inventory = (side: Side) => side.perform({ op: 'inventory' });

function planOf(name: string, behaviour: BehaviourName, over: Over): ContainerPlan {
  const nothing = { env: [], labels: {}, ports: [], options: {}, dns: [], dnsSearch: [] };
  const plan: Partial<ContainerPlan> = BEHAVIOURS[behaviour].plan;
  return { name, claim: `${name}|1`, image: imageOf(behaviour), ...nothing, ...plan, ...over };
}

export const tcp = (published: number) => ({ protocol: 'tcp' as const, target: 80, published });
export const udp = (published: number) => ({ protocol: 'udp' as const, target: 80, published });
/** An image in a registry whose port nothing listens on. */
export const ABSENT = '127.0.0.1:9/nothing/here:1';
