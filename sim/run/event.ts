/**
 * Faults and operators' commands as data, with everything that was drawn for them. A list of events replays a
 * run without drawing, even if some of them are left out.
 */
import type { Command } from '../../protocol/base/input.ts';
import { type Random, randomBelow } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { Mesh } from '../mesh/mesh.ts';
import type { Plan } from './plan.ts';

export interface SimEvent {
  /** virtual time since the start of the run */
  atMs: Millis;
  /** name of an action in faults/ or workload/ */
  what: string;
  args: Args;
}

/** Plain JSON. Hosts are named; an action for a name that no host has does nothing. */
export interface Args {
  host?: string;
  other?: string;
  /** each list of hosts is one side of a partition */
  groups?: string[][];
  ms?: Millis;
  /** 0..1 */
  share?: number;
  number?: number;
  text?: string;
  command?: Command;
}

/** Everything that a run depends on. */
export interface Recording {
  options: Plan;
  events: SimEvent[];
}

/** An event that is planned for `afterMs` after the random draw. */
export interface Step {
  afterMs: Millis;
  what: string;
  args: Args;
}

/** One kind of fault or operation. */
export interface Action {
  /**
   * chooses the events that fit the mesh's present state, and their follow-ups; empty if nothing is possible
   */
  draw(mesh: Mesh, random: Random): Step[];
  /** carries out one event, whatever state the mesh is in; returns the text for the timeline */
  act(mesh: Mesh, args: Args): string;
}

/** Returns undefined only for an empty list. */
export const pick = <T>(random: Random, from: readonly T[]): T => from[randomBelow(random, from.length)]!;
