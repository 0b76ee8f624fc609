/** Keeps the workers of 0.8 serving domains after the upgrade, since DNS may lead to them (rule E8). */

import { RUNS_PROXY_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { releaseLevelOf } from '../../membership/verdict/level.ts';
import { isProxyTurnedOff } from '../../membership/verdict/proxies.ts';
import { hostBody, presentHosts } from '../../membership/verdict/view.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { certificateType } from '../../model/objects/types/certificate.ts';
import { existingServiceIds, readService } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { isWorker } from '../../rows/records/member.ts';
import { latestEntry } from '../../rows/records/table.ts';
import { withEarlierStamp, writeAtCommandStamp } from '../../rows/records/write.ts';

/** The level of 0.9, the first release in which a worker needs the label. */
const LABELLING_LEVEL = 14;
const GROUP = labelGroup(RUNS_PROXY_LABEL);

const isOld = (state: State, host: HostId): boolean => releaseLevelOf(state, host) < LABELLING_LEVEL;

/** Call this before the host publishes its new record. */
export const mustLabelOldProxies = (state: State): boolean =>
  state.identity.role === 'operator' && isOld(state, state.self);

/** A certificate tells of a stack that is only down for now. */
const hasDomains = (state: State): boolean =>
  loadObjects(state, certificateType).length > 0 ||
  existingServiceIds(state.table)
    .flatMap((id) => readService(state.table, id) ?? [])
    .some(({ spec }) => routesOf(spec).length > 0);

export function labelOldProxies(state: State): void {
  const { table } = state;
  const hosts = presentHosts(state);
  const isFirst = hosts.every((host) => host === state.self || isWorker(table, host) || isOld(state, host));
  // After the first operator host, an upgraded worker without a proxy is new, or is meant to have none.
  const mayServe = (host: HostId): boolean =>
    isFirst || isOld(state, host) || hostBody(state, host)?.proxyImage !== undefined;
  const workers = hosts.filter(
    (host) => isWorker(table, host) && !isProxyTurnedOff(state, host) && mayServe(host),
  );
  if (workers.length === 0 || !hasDomains(state)) return;
  for (const host of workers) {
    // The stamp wins over a removal of the label, and loses against every command that this host has missed.
    const stamp = (latestEntry(table, 'node', host, GROUP)?.row.hlc ?? 0) + 1;
    withEarlierStamp(state, stamp, () => writeAtCommandStamp(state, 'node', host, GROUP, { value: 'true' }));
  }
}
