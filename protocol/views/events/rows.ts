/**
 * Makes events from operators' rows and from the certificates of hosts that join. Every host reads the same
 * rows, so each reports them with the same id and stamp.
 */

import { ROLE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { type Hlc, hlcFromWall, stampText } from '../../base/time.ts';
import { demotionAdvice } from '../../membership/verdict/demoted.ts';
import { happened } from '../../membership/verdict/happened.ts';
import { autoReleaseOf } from '../../model/services/auto-release.ts';
import { changesOfMade, inWords } from '../../model/services/changes.ts';
import { isOfThePast, PREVIOUS_GROUP, readMade } from '../../model/services/history.ts';
import { KEPT_GROUP } from '../../model/services/kept-defaults.ts';
import { callerOfRelease, NEXT_GROUP } from '../../model/services/next-release.ts';
import { ORIGINS_GROUP } from '../../model/services/origins.ts';
import { PLATFORMS_GROUP } from '../../model/services/platforms.ts';
import { GROUPS, nameOf, readService, STOPPED_GROUP } from '../../model/services/read.ts';
import { groupRowBy, isRepeatedRow, isServiceRow } from '../../model/services/rows.ts';
import { RUN_NOW_GROUP } from '../../model/services/schedule.ts';
import { RENEWAL_GROUP } from '../../model/volumes/anonymous.ts';
import { SHARES_GROUP } from '../../model/volumes/strangers.ts';
import { SUCCEEDS_GROUP } from '../../model/volumes/writers.ts';
import { isLabelGroup, labelGroup } from '../../rows/records/label.ts';
import { chainOf, isWorker } from '../../rows/records/member.ts';
import type { Row } from '../../rows/records/row.ts';
import { REMOVED } from '../../rows/records/service.ts';
import { entryOf } from '../../rows/records/table.ts';
import { decodeChain } from '../../rows/trust/certificate.ts';
import { tellInvite } from './invites.ts';
import { groupName, serviceName } from './names.ts';
import { tellOverwritten } from './overwritten.ts';

const isTold = (row: Row): boolean => isServiceRow(row) || row.kind === 'node' || row.kind === 'member';
/** True for rows that are kept for a rollback or a later release, or that describe what runs: they are no changes. */
const isUntold = (group: string): boolean => UNTOLD.has(group) || isOfThePast(group);
const UNTOLD = new Set([
  GROUPS.pin,
  GROUPS.monitor,
  GROUPS.downtime,
  RENEWAL_GROUP,
  SUCCEEDS_GROUP,
  SHARES_GROUP,
  KEPT_GROUP,
  NEXT_GROUP,
  ORIGINS_GROUP,
  PLATFORMS_GROUP,
]);

export function tellRows(state: State, rows: Row[]): void {
  // Most steps bring no such row.
  if (!rows.some(isTold)) return;
  tellServices(
    state,
    rows.filter((row) => isServiceRow(row) && !isRepeatedRow(state.table, row)),
  );
  for (const row of rows) {
    if (row.kind === 'node') tellNode(state, row);
    else if (row.kind === 'member') tellMember(state, row.id);
    else if (isServiceRow(row)) tellInvite(state, row);
    tellOverwritten(state, row);
  }
}

/** One change: the rows of a service with one stamp of one host. */
interface Change {
  id: string;
  hlc: Hlc;
  by: HostId;
  groups: string[];
}

function tellServices(state: State, rows: Row[]): void {
  const changes = new Map<string, Change>();
  for (const { id, hlc, origin, group } of rows) {
    const key = `${id}/${hlc}/${origin}`;
    const change = changes.get(key) ?? { id, hlc, by: origin, groups: [] };
    changes.set(key, change);
    change.groups.push(group);
  }
  for (const [key, change] of changes) tellChange(state, `service/${key}`, change);
}

function tellChange(state: State, id: string, { id: serviceId, hlc, by, groups }: Change): void {
  const service = serviceName(state, serviceId);
  if (service === undefined) return;
  const about = { service, serviceId, host: null, by, shared: { id, stamp: hlc } };
  if (groups.includes(REMOVED)) return happened(state, { kind: 'service.removed', ...about });
  if (groups.includes(RUN_NOW_GROUP)) return happened(state, { kind: 'job.requested', ...about });
  if (serviceId === stampText(hlc, by)) {
    happened(state, { kind: 'service.deployed', ...about });
    return tellConflict(state, serviceId);
  }
  const changed = groups.filter((group) => !isUntold(group));
  if (changed.length === 0) return;
  if (changed.join() === STOPPED_GROUP) {
    const isStop = groupRowBy(state.table, serviceId, STOPPED_GROUP, by)?.body.value;
    return happened(state, { kind: isStop ? 'service.stopped' : 'service.started', ...about });
  }
  const detail = changed.map(groupName).sort().join(', ');
  const words = new Set(changed.map((group) => changeText(state, serviceId, group, by, hlc)));
  const change = [...words].sort().join(', ');
  const auto = autoReleaseOf(state.table, serviceId);
  const origin =
    auto?.stamp === hlc
      ? { cause: 'an automatic update', shared: { id, stamp: hlcFromWall(auto.at) } }
      : callerOfRelease(state.table, serviceId, hlc);
  happened(state, { kind: 'service.updated', ...about, detail, change, ...origin });
}

/** Describes a change, as `image web:1 -> web:2` if the version before is known. */
function changeText({ table }: State, id: string, group: string, by: HostId, hlc: Hlc): string {
  if (isLabelGroup(group)) return groupName(group);
  if (group !== GROUPS.task) return GROUP_WORDS[group] ?? inWords(group);
  const previous = groupRowBy(table, id, PREVIOUS_GROUP, by);
  // Every change also writes the former version, except a forced restart of all tasks, which makes no
  // version.
  if (previous?.row.hlc !== hlc) return 'all tasks replaced';
  const before = readMade(Object(previous.body.value).task, []);
  const after = readMade(groupRowBy(table, id, group, by)?.body.value, []);
  const changes = before && after ? changesOfMade(before, after) : [];
  return changes.join(', ') || 'container settings';
}

const GROUP_WORDS: Partial<Record<string, string>> = {
  [GROUPS.mode]: 'replicas',
  [GROUPS.endpoint]: 'ports',
  [GROUPS.hostPorts]: 'ports',
};

/** Reports two services of one name (rule R3). Whichever of the two arrives last here, the event names the younger one. */
function tellConflict(state: State, id: string): void {
  const name = nameOf(state.table, id);
  const others = [...state.services.values()].filter((other) => other.ownName === name && other.id !== id);
  if (others.length === 0 || !readService(state.table, id)) return;
  for (const each of [id, ...others.map((other) => other.id)]) {
    const service = readService(state.table, each);
    if (!service?.conflict) continue;
    const about = { service: service.name, serviceId: each, host: null, topic: `conflict/${each}` };
    happened(state, { kind: 'service.conflict', ...about });
  }
}

function tellNode(state: State, { id, hlc, origin, group }: Row): void {
  const shared = { id: `node/${id}/${group}/${hlc}/${origin}`, stamp: hlc };
  if (group === 'removed') return happened(state, { kind: 'host.removed', host: id, by: origin, shared });
  const value = entryOf(state.table, 'node', id, group, origin)?.body.value;
  // The label may arrive before the host's certificate, which says whether it is an operator.
  if (
    group === labelGroup(ROLE_LABEL) &&
    value === 'worker' &&
    chainOf(state.table, id) &&
    !isWorker(state.table, id)
  )
    happened(state, { kind: 'host.demoted', host: id, by: origin, shared, cause: demotionAdvice(state, id) });
  if (group !== 'availability') return;
  const kind = value === 'drain' ? 'host.drained' : value === 'pause' ? 'host.paused' : 'host.activated';
  happened(state, { kind, host: id, by: origin, shared });
}

/** Reports a new member with the time of its certificate, which is the same on all hosts whenever the row arrives. */
function tellMember(state: State, host: HostId): void {
  const chain = chainOf(state.table, host);
  const begun = chain && decodeChain(chain)[0]?.notBefore;
  if (begun === undefined) return;
  happened(state, { kind: 'host.joined', host, shared: { id: `joined/${host}`, stamp: hlcFromWall(begun) } });
}
