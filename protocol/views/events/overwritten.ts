/**
 * Reports a lost edit: a row arrives, but this host's own edit of the same field group wins, and neither
 * operator had seen the other's edit. Only this host can be certain of that, so only this host reports the
 * loss.
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { type EventDraft, emitEvent } from '../../membership/verdict/mesh-event.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { readFileContent } from '../../model/objects/files/content.ts';
import { fileDetailsOf } from '../../model/objects/files/details.ts';
import { newestFileVersion, readFileVersion } from '../../model/objects/files/versions.ts';
import { objectHeader } from '../../model/objects/headers.ts';
import { objectsNamed, openObject } from '../../model/objects/store.ts';
import { accessRuleType } from '../../model/objects/types/access.ts';
import { networkType } from '../../model/objects/types/network.ts';
import { SERVICE_GROUPS } from '../../model/services/join.ts';
import { FILE_ORIGINS_GROUP } from '../../model/services/origins.ts';
import { PLATFORMS_GROUP } from '../../model/services/platforms.ts';
import { isHistoryGroup } from '../../model/services/releases/older.ts';
import {
  fieldGroupRow,
  fieldGroupRowBy,
  isNoOpRow,
  isServiceOrObjectRow,
} from '../../model/services/rows.ts';
import { RUN_NOW_GROUP } from '../../model/services/schedule.ts';
import { FILE_GROUPS, NETWORK_GROUP, OBJECT_GROUP } from '../../rows/records/object.ts';
import type { Row } from '../../rows/records/row.ts';
import { entryOf } from '../../rows/records/table.ts';
import { fieldGroupText, serviceNameForEvent } from './names.ts';

export function recordOverwriteEvent(state: State, row: Row): void {
  if (row.origin === state.self) return;
  const loss = lossOf(state, row);
  if (loss)
    emitEvent(state, {
      ...loss,
      from: hostName(state, row.origin),
      cause: 'both changes were made at the same time',
    });
}

function lossOf(state: State, row: Row): EventDraft | undefined {
  const { kind, id, group } = row;
  if (kind === 'node') {
    if (!losesToOwn(state, row)) return undefined;
    const detail = fieldGroupText(group);
    if (id === state.identity.mesh) return { kind: 'mesh.overwritten', detail };
    return { kind: 'host.overwritten', host: id, detail, by: state.self };
  }
  if (
    !isServiceOrObjectRow(row) ||
    group === SERVICE_GROUPS.pin ||
    group === PLATFORMS_GROUP ||
    isHistoryGroup(group)
  )
    return undefined;
  if (group === RUN_NOW_GROUP || group === FILE_ORIGINS_GROUP || isNoOpRow(state.table, row))
    return undefined;
  if (group === FILE_GROUPS.about || group === FILE_GROUPS.details) return fileLoss(state, row);
  if (group === NETWORK_GROUP) return networkLoss(state, row);
  if (group === OBJECT_GROUP) return ruleLoss(state, row);
  const service = losesToOwn(state, row) ? serviceNameForEvent(state, id) : undefined;
  if (service === undefined) return undefined;
  return { kind: 'service.overwritten', service, serviceId: id, detail: fieldGroupText(group) };
}

function losesToOwn({ table, self }: State, row: Row): boolean {
  const rowBy = (origin: HostId) =>
    isServiceOrObjectRow(row)
      ? fieldGroupRowBy(table, row.id, row.group, origin)
      : entryOf(table, 'node', row.id, row.group, origin);
  const [own, lost] = [rowBy(self), rowBy(row.origin)];
  return !!own && lost?.row === row && own.row.hlc >= row.hlc && !sameValue(own.body.value, lost.body.value);
}

/**
 * Finds a lost edit of a config or secret. New content is a version of its own, and inherits the labels that
 * its host knew.
 */
function fileLoss(state: State, row: Row): EventDraft | undefined {
  const { table, self } = state;
  const version = readFileVersion(table, row.id);
  if (version?.kind !== 'config' && version?.kind !== 'secret') return undefined;
  const { kind, name } = version;
  const newest = newestFileVersion(table, kind, name)?.id ?? row.id;
  const isContent = row.group === FILE_GROUPS.about;
  const isLost =
    newest === row.id
      ? !isContent && losesToOwn(state, row)
      : fieldGroupRow(table, newest, FILE_GROUPS.about)?.row.origin === self &&
        (isContent
          ? !sameValue(readFileContent(state, row.id), readFileContent(state, newest))
          : !sameValue(fileDetailsOf(table, row.id).labels, fileDetailsOf(table, newest).labels));
  const change = `${name} (${isContent ? 'content' : 'labels'})`;
  return isLost ? { kind: `${kind}.overwritten`, detail: name, change } : undefined;
}

function networkLoss(state: State, { id }: Row): EventDraft | undefined {
  const lost = objectHeader(state.table, id);
  const [kept] = lost ? objectsNamed(state, networkType, lost.name) : [];
  if (!lost || kept?.row.origin !== state.self) return undefined;
  const isSame = sameValue(openObject(state, networkType, kept), openObject(state, networkType, lost));
  return isSame ? undefined : { kind: 'network.conflict', detail: kept.name };
}

function ruleLoss(state: State, { id }: Row): EventDraft | undefined {
  const lost = objectHeader(state.table, id);
  const [kept] = lost?.type === accessRuleType.type ? objectsNamed(state, accessRuleType, lost.name) : [];
  return kept?.row.origin === state.self
    ? { kind: 'mesh.overwritten', detail: `access rule ${kept.name}` }
    : undefined;
}
