/** Tells which hosts serve domains. */

import { RUNS_PROXY_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isWorker } from '../../rows/records/member.ts';
import { confirmedLabels } from './confirmed.ts';
import { hostBody, labelsOf } from './view.ts';

/** A worker cannot undo this by dropping a label that an operator has confirmed (rule S3). */
export const isProxyTurnedOff = (state: State, host: HostId): boolean =>
  [labelsOf, confirmedLabels].some((read) => read(state, host)[RUNS_PROXY_LABEL]?.toLowerCase() === 'false');

/**
 * A drained host keeps its proxy, since DNS still leads visitors to it. A worker has one only by an
 * operator's word, since a proxy gets the keys of all domains (rule E8).
 */
export function hasProxy(state: State, host: HostId): boolean {
  if (isProxyTurnedOff(state, host)) return false;
  if (!isWorker(state.table, host)) return true;
  const said = confirmedLabels(state, host)[RUNS_PROXY_LABEL];
  if (said !== undefined) return said.toLowerCase() === 'true';
  // A worker that is upgraded before the operator hosts keeps its running proxy. That gives it no key.
  return host === state.self && hostBody(state, host)?.proxyImage !== undefined;
}
