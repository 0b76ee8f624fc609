/** The forms of the functions that find notes. */

import type { DeployResult } from '../../base/contract/results.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { readService, type Service } from '../../model/services/read.ts';
import type { Change, ChangeStep } from '../guards/change.ts';

/**
 * When a note is computed: before the change, once its rows are written, or once a deploy has also chosen the
 * homes of its volumes.
 */
export type NotePhase = 'before' | 'written' | 'placed';

/** A step has its result once it is written. */
export type StepWithResult = ChangeStep & { result?: DeployResult | undefined };

/** `at` is the position of the service in the change. A note on the whole change has none. */
export type NoteFinder = (state: State, change: Change) => { text: string; at?: number }[];

export const perChange =
  (notesOf: (state: State, change: Change) => string[]): NoteFinder =>
  (state, change) =>
    notesOf(state, change).map((text) => ({ text }));

export const perStep =
  (notesOf: (state: State, step: StepWithResult, change: Change) => string[]): NoteFinder =>
  (state, change) =>
    change.services.flatMap((step, at) => notesOf(state, step, change).map((text) => ({ text, at })));

export const perSpec = (notesOf: (state: State, spec: ServiceSpec) => string[]): NoteFinder =>
  perStep((state, { spec }) => notesOf(state, spec));

/** Reads the service from its rows, since `state.services` follows only when the command has ended. */
export function serviceAfterStep(state: State, { held, result }: StepWithResult): Service | undefined {
  return result ? readService(state.table, result.id) : held;
}
