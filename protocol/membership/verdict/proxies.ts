/** Tells which hosts serve domains, and in which order they replace their proxies. */

import { RUNS_PROXY_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { type HostBody, MAX_PROXY_TURN } from '../../rows/records/host.ts';
import { isWorker } from '../../rows/records/member.ts';
import { confirmedLabels } from './confirmed.ts';
import { hostBody, knownHosts, labelsOf } from './view.ts';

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

export const proxyTurnOf = (state: State, host: HostId): number => hostBody(state, host)?.proxyTurn ?? 0;

/** A host that has pulled the default image comes after all others, since one may have begun (rule E16). */
export function proxyTurnForRecord(state: State, held: HostBody | undefined): number | undefined {
  const { readyProxyImage } = state.local;
  if (readyProxyImage === undefined) return undefined;
  if (readyProxyImage === held?.readyProxyImage) return held.proxyTurn;
  const last = Math.max(0, ...knownHosts(state).map((host) => proxyTurnOf(state, host)));
  return Math.min(MAX_PROXY_TURN, last + 1);
}
