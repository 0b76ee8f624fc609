/**
 * Reports a lost edit: a row arrives, but this host's own edit of the same field group wins, and neither
 * operator had seen the other's edit. Only this host can be certain of that, so only this host reports the
 * loss.
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { type Happening, happened } from '../../membership/verdict/happened.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { readContent } from '../../model/objects/files/content.ts';
import { detailsOf } from '../../model/objects/files/details.ts';
import { newestOf, readVersion } from '../../model/objects/files/versions.ts';
import { headerOf } from '../../model/objects/headers.ts';
import { namesakesOf, open } from '../../model/objects/store.ts';
import { access } from '../../model/objects/types/access.ts';
import { network } from '../../model/objects/types/network.ts';
import { isOfThePast } from '../../model/services/history.ts';
import { ORIGINS_GROUP } from '../../model/services/origins.ts';
import { PLATFORMS_GROUP } from '../../model/services/platforms.ts';
import { GROUPS } from '../../model/services/read.ts';
import { groupRow, groupRowBy, isRepeatedRow, isServiceRow } from '../../model/services/rows.ts';
import { RUN_NOW_GROUP } from '../../model/services/schedule.ts';
import { FILE_GROUPS, NETWORK_GROUP, OBJECT_GROUP } from '../../rows/records/object.ts';
import type { Row } from '../../rows/records/row.ts';
import { entryOf } from '../../rows/records/table.ts';
import { groupName, serviceName } from './names.ts';

export function tellOverwritten(state: State, row: Row): void {
  if (row.origin === state.self) return;
  const loss = lossOf(state, row);
  if (loss)
    happened(state, {
      ...loss,
      from: hostName(state, row.origin),
      cause: 'both changes were made at the same time',
    });
}

function lossOf(state: State, row: Row): Happening | undefined {
  const { kind, id, group } = row;
  if (kind === 'node') {
    if (!losesToOwn(state, row)) return undefined;
    const detail = groupName(group);
    if (id === state.identity.mesh) return { kind: 'mesh.overwritten', detail };
    return { kind: 'host.overwritten', host: id, detail, by: state.self };
  }
  if (!isServiceRow(row) || group === GROUPS.pin || group === PLATFORMS_GROUP || isOfThePast(group))
    return undefined;
  if (group === RUN_NOW_GROUP || group === ORIGINS_GROUP || isRepeatedRow(state.table, row)) return undefined;
  if (group === FILE_GROUPS.about || group === FILE_GROUPS.details) return fileLoss(state, row);
  if (group === NETWORK_GROUP) return networkLoss(state, row);
  if (group === OBJECT_GROUP) return ruleLoss(state, row);
  const service = losesToOwn(state, row) ? serviceName(state, id) : undefined;
  if (service === undefined) return undefined;
  return { kind: 'service.overwritten', service, serviceId: id, detail: groupName(group) };
}

function losesToOwn({ table, self }: State, row: Row): boolean {
  const rowBy = (origin: HostId) =>
    isServiceRow(row)
      ? groupRowBy(table, row.id, row.group, origin)
      : entryOf(table, 'node', row.id, row.group, origin);
  const [own, lost] = [rowBy(self), rowBy(row.origin)];
  return !!own && lost?.row === row && own.row.hlc >= row.hlc && !sameValue(own.body.value, lost.body.value);
}

/**
 * Finds a lost edit of a config or secret. New content is a version of its own, and inherits the labels that
 * its host knew.
 */
function fileLoss(state: State, row: Row): Happening | undefined {
  const { table, self } = state;
  const version = readVersion(table, row.id);
  if (version?.kind !== 'config' && version?.kind !== 'secret') return undefined;
  const { kind, name } = version;
  const newest = newestOf(table, kind, name)?.id ?? row.id;
  const isContent = row.group === FILE_GROUPS.about;
  const isLost =
    newest === row.id
      ? !isContent && losesToOwn(state, row)
      : groupRow(table, newest, FILE_GROUPS.about)?.row.origin === self &&
        (isContent
          ? !sameValue(readContent(state, row.id), readContent(state, newest))
          : !sameValue(detailsOf(table, row.id).labels, detailsOf(table, newest).labels));
  const change = `${name} (${isContent ? 'content' : 'labels'})`;
  return isLost ? { kind: `${kind}.overwritten`, detail: name, change } : undefined;
}

function networkLoss(state: State, { id }: Row): Happening | undefined {
  const lost = headerOf(state.table, id);
  const [kept] = lost ? namesakesOf(state, network, lost.name) : [];
  if (!lost || kept?.row.origin !== state.self) return undefined;
  const isSame = sameValue(open(state, network, kept), open(state, network, lost));
  return isSame ? undefined : { kind: 'network.conflict', detail: kept.name };
}

function ruleLoss(state: State, { id }: Row): Happening | undefined {
  const lost = headerOf(state.table, id);
  const [kept] = lost?.type === access.type ? namesakesOf(state, access, lost.name) : [];
  return kept?.row.origin === state.self
    ? { kind: 'mesh.overwritten', detail: `access rule ${kept.name}` }
    : undefined;
}
