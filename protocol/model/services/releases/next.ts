/**
 * The release that waits for the new releases of the services that it depends on (rule C27). The service
 * keeps its present field groups meanwhile.
 */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { HostId } from '../../../base/identity.ts';
import type { Table } from '../../../rows/records/table.ts';
import { releasesOf } from './list.ts';
import type { AwaitedDependency, Release } from './record.ts';
import { isOpen } from './record.ts';

export interface NextRelease extends Pick<Release, 'id' | 'stamp' | 'found'> {
  awaits: AwaitedDependency[];
  /** absent if the service had never run: its specification is in place, and its first tasks wait */
  spec?: ServiceSpec | undefined;
  /** the host that took the deploy */
  origin: HostId;
}

/** A later release of these kinds says what is to run, even if it leaves the containers as they are. */
export const cancelsWaitingRelease = (kind = ''): boolean => ['file', 'rollback', 'restore'].includes(kind);

/** Undefined if nothing waits: the release is in place by now, was given up, or another has come since. */
export function nextReleaseOf(table: Table, service: string): NextRelease | undefined {
  const { all = [], current } = releasesOf(table, service) ?? {};
  const last = all.at(-1);
  const isCancelled = all.some(({ id, deploy }) => id > last!.id && cancelsWaitingRelease(deploy?.kind));
  const isWaiting = last && last !== current && isOpen(last) && !isCancelled;
  const release = isWaiting
    ? last
    : all.findLast((one) => one.stamp === current?.stamp && one.awaits && !one.found);
  if (!release) return undefined;
  const { id, stamp, awaits = [], found, deploy, spec } = release;
  return { id, stamp, awaits, found, origin: deploy?.host ?? '', spec: isWaiting ? spec : undefined };
}
