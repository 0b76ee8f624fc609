/** The forms of the functions that find notes. */

import type { DeployResult } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { readService, type Service } from '../../model/services/read.ts';
import type { Change, Step } from '../guards/change.ts';

/** When a note is computed: before the change, once its rows are written, or once a deploy has also chosen the homes of its volumes. */
export type Moment = 'before' | 'written' | 'placed';

/** A step has its result once it is written. */
export type NotedStep = Step & { result?: DeployResult | undefined };

/** `at` is the position of the service in the change. A note on the whole change has none. */
export type Find = (state: State, change: Change) => { text: string; at?: number }[];

export const ofAll =
  (notesOf: (state: State, change: Change) => string[]): Find =>
  (state, change) =>
    notesOf(state, change).map((text) => ({ text }));

export const ofStep =
  (notesOf: (state: State, step: NotedStep, change: Change) => string[]): Find =>
  (state, change) =>
    change.services.flatMap((step, at) => notesOf(state, step, change).map((text) => ({ text, at })));

export const ofSpec = (notesOf: (state: State, spec: ServiceSpec) => string[]): Find =>
  ofStep((state, { spec }) => notesOf(state, spec));

/** Reads the service from its rows, since `state.services` follows only when the command has ended. */
export function storedService(state: State, { held, result }: NotedStep): Service | undefined {
  return result ? readService(state.table, result.id) : held;
}
