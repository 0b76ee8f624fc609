/**
 * Confirms the attributes and rollbacks that workers have stated, once, when an operator host opens a store
 * of release 0.1 or 0.2. Otherwise the upgrade would keep new secrets from them, and undo their rollbacks
 * (rules S3, T12).
 */

import { CONFIRMED_ATTR_PREFIX } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { NODE_LABELS_PREFIX } from '../../membership/verdict/confirmed.ts';
import { releaseLevelOf } from '../../membership/verdict/level.ts';
import { hostBody, knownHosts } from '../../membership/verdict/view.ts';
import { fileUses } from '../../model/files/uses.ts';
import {
  selfReportedValue,
  UNIVERSAL_ATTRIBUTES,
  unconfirmedConstraints,
} from '../../model/services/constraints/confirmed.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { ENGINE_LABEL_PREFIX } from '../../model/services/constraints/engine-label.ts';
import { attributeOf } from '../../model/services/constraints/parse.ts';
import { existingServiceIds, readService, type Service } from '../../model/services/read.ts';
import { currentGeneration } from '../../rows/records/generation.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { isWorker } from '../../rows/records/member.ts';
import { MAX_LABEL_LENGTH } from '../../rows/records/node.ts';
import { autoRollbackFrom } from '../../rows/records/rollout.ts';
import { bodyByOrigin, hasEntry } from '../../rows/records/table.ts';
import { rowSizeFault, withEarlierStamp, writeAtCommandStamp, writeRow } from '../../rows/records/write.ts';

/** A row of the mesh without a value, which says that the workers have been confirmed. */
const DONE_GROUP = labelGroup(`${CONFIRMED_ATTR_PREFIX}at-upgrade`);
/**
 * The rows get the oldest stamp, so that every command of an operator wins over them, even if a host repeats
 * them late.
 */
const OLDEST = 1;
/** The level of 0.3, the first release that asks for confirmations. */
const CONFIRMING_LEVEL = 2;

const isDue = (state: State): boolean =>
  state.identity.role === 'operator' &&
  state.commands.readOnly === null &&
  !hasEntry(state.table, 'node', state.identity.mesh, DONE_GROUP);

/** Call this before the host publishes its new record. */
export const mustConfirmOldWorkers = (state: State): boolean =>
  releaseLevelOf(state, state.self) < CONFIRMING_LEVEL;

export function confirmWorkersAtUpgrade(state: State): void {
  if (!isDue(state)) return;
  const ids = existingServiceIds(state.table);
  for (const id of ids) keepRollback(state, id);
  const services = ids
    .flatMap((id) => readService(state.table, id) ?? [])
    .filter(({ spec }) => fileUses(spec).some(({ kind }) => kind === 'secret'));
  withEarlierStamp(state, OLDEST, () => {
    for (const host of knownHosts(state)) if (isWorker(state.table, host)) confirmHost(state, host, services);
    writeAtCommandStamp(state, 'node', state.identity.mesh, DONE_GROUP, { value: undefined });
  });
}

function confirmHost(state: State, host: HostId, services: readonly Service[]): void {
  const confirm = (subject: string, value = ''): void => {
    const group = labelGroup(CONFIRMED_ATTR_PREFIX + subject);
    if (value && value.length <= MAX_LABEL_LENGTH && !rowSizeFault(state.config.tunables, group, { value }))
      writeAtCommandStamp(state, 'node', host, group, { value });
  };
  const { labels = {}, engineLabels = {} } = hostBody(state, host) ?? {};
  for (const subject of UNIVERSAL_ATTRIBUTES)
    confirm(subject, attributeOf(hostAttributes(state, host), subject));
  for (const [key, value] of Object.entries(labels)) confirm(NODE_LABELS_PREFIX + key, value);
  for (const [key, value] of Object.entries(engineLabels)) confirm(ENGINE_LABEL_PREFIX + key, value);
  // Only the role is left. A worker stays a manager only if a service has given it a secret in that role.
  for (const { constraints } of services)
    for (const one of unconfirmedConstraints(state, host, constraints) ?? [])
      confirm(one.subject, selfReportedValue(state, host, one));
}

/**
 * Rewrites, as this host's own, a rollback that a worker has written but would not be allowed to write now.
 */
function keepRollback(state: State, id: string): void {
  const { table, self } = state;
  const generation = currentGeneration(table, id);
  const back = autoRollbackFrom(table, id, generation, () => true);
  if (!back || readService(table, id)?.back) return;
  const own = bodyByOrigin(table, 'rollout', id, 'update', self) ?? { generation, slots: [], floor: '' };
  writeRow(state, 'rollout', id, 'update', { ...own, back });
}
