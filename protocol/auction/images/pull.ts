/** Pulls images during the bid delay (rule C6), and only once for many tasks that start together. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { EngineOp } from '../../base/engine.ts';
import { PULL_POLICY_LABEL } from '../../base/formats/labels.ts';
import { requestFromEngine, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { hasBuiltImage } from '../../model/services/options/built.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import type { Service } from '../../model/services/read.ts';
import { reportPull } from './reports.ts';

/**
 * An image that was seen this recently counts as present. If it is gone after all, the start of the container
 * fails.
 */
const SEEN_MS: Millis = 5_000;

export const wasImageJustSeen = (state: State, image: string): boolean =>
  state.now - (state.local.images.get(image) ?? Number.NEGATIVE_INFINITY) < SEEN_MS;

/** Pulls the image of a service, unless a pull is under way or the image was seen a moment ago. */
export function ensureImagePull(state: State, { spec }: Service): void {
  const image = spec.TaskTemplate.ContainerSpec.Image;
  if (state.local.fetching.has(image) || wasImageJustSeen(state, image)) return;
  state.local.fetching.add(image);
  requestFromEngine(state, image, pullOpOf(spec));
}

export function pullOpOf(spec: ServiceSpec): Extract<EngineOp, { op: 'pull' }> {
  const image = spec.TaskTemplate.ContainerSpec.Image;
  const policy = pullPolicyOf(spec);
  const { platform } = containerOptions(spec);
  const op = { op: 'pull', image, ...(platform !== undefined && { platform }) } as const;
  const isSpecial = policy === 'always' || policy === 'never' || policy === 'mesh';
  return isSpecial ? { ...op, policy } : op;
}

export const pullPolicyOf = (spec: ServiceSpec): string | undefined =>
  hasBuiltImage(spec) ? 'mesh' : spec.Labels?.[PULL_POLICY_LABEL];

/** Notes the end of a pull. `error`: why it has failed. */
export function notePullEnded(state: State, image: string, error: string | null): void {
  const { fetching, images } = state.local;
  fetching.delete(image);
  for (const other of images.keys()) if (!wasImageJustSeen(state, other)) images.delete(other);
  if (error === null) images.set(image, state.now);
  // A failure of the engine says nothing about the image.
  if (state.local.engine !== null) reportPull(state, image, error !== null);
  const kept = state.standbys.pulls.get(image);
  if (!kept) return;
  // The host of a standby asks the other hosts for an image that its registry does not give (rule F2).
  if (error !== null && kept.refusal === undefined) {
    kept.refusal = error;
    fetching.add(image);
    requestFromEngine(state, image, { op: 'pull', image, policy: 'mesh' });
  } else {
    kept.error = error && (kept.refusal ?? error);
    delete kept.refusal;
  }
}
