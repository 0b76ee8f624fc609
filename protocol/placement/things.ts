/**
 * Finds out which host requirements of services this host lacks: files, devices, runtimes, processors. Other
 * hosts read the result in the host record, so a task goes at once to a host that meets its requirements
 * (rule C30).
 */
import type { EngineEvent, Thing } from '../engine.ts';
import { publishHost } from '../membership/self.ts';
import type { Service } from '../services/read.ts';
import { emit, type State } from '../state.ts';

/** Returns whether this host has all that the service needs; null: its engine has not answered yet. */
export function hasThings(state: State, { things }: Service): boolean | null {
  const { known, asked } = state.local.things;
  const unknown = things.filter((thing) => !known.has(thing));
  const unasked = unknown.filter((thing) => !asked.has(thing));
  look(state, unasked);
  return unknown.length > 0 ? null : things.every((thing) => known.get(thing));
}

function look(state: State, things: Thing[]): void {
  if (things.length === 0) return;
  for (const thing of things) state.local.things.asked.add(thing);
  emit(state, { kind: 'engine', op: { op: 'look', things } });
}

export function onLooked(state: State, { things, missing }: Extract<EngineEvent, { event: 'looked' }>): void {
  const { known, asked } = state.local.things;
  for (const thing of things) {
    asked.delete(thing);
    const isHere = !missing.includes(thing);
    if (known.get(thing) === isHere) continue;
    known.set(thing, isHere);
    // Services that waited for this answer may count as idle.
    state.atRest.clear();
    state.dirty.all = true;
  }
  publishHost(state);
}

/**
 * Checks the requirements again, since devices get plugged in and files get copied. Forgets requirements that
 * no service has any more.
 */
export function lookAgain(state: State): void {
  const { local, now } = state;
  const { known, asked } = local.things;
  if (now < local.things.lookAt || known.size === 0 || asked.size > 0) return;
  local.things.lookAt = now + state.config.tunables.lookAgainMs;
  const wanted = new Set([...state.services.values()].flatMap(({ things }) => things));
  for (const thing of known.keys()) if (!wanted.has(thing)) known.delete(thing);
  publishHost(state);
  look(state, [...wanted]);
}
