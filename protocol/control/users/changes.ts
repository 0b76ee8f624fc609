/**
 * Judges a deployer's command by the rows that it has written on a copy of the state (rule A7). So one check covers each way to a
 * service: a deploy, a rollback, `--prune`, a new secret, and the restart of a dependant.
 */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { lockText } from '../../base/formats/access.ts';
import { isFolder } from '../../base/formats/folder.ts';
import { EXTERNAL_LABEL, ONE_OFF_LABEL } from '../../base/formats/labels.ts';
import { hasStack } from '../../base/formats/rights.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { readVersion } from '../../model/objects/files/versions.ts';
import { asksRollback, previousVersion, withMade } from '../../model/services/history.ts';
import { PLATFORMS_GROUP } from '../../model/services/platforms.ts';
import { GROUPS, readService, type Service } from '../../model/services/read.ts';
import { isServiceRow } from '../../model/services/rows.ts';
import { withLabels } from '../../model/services/write.ts';
import { foundVolumes, isUnanswered, UNANSWERED } from '../../model/volumes/fresh.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import { SHARES_GROUP } from '../../model/volumes/strangers.ts';
import { SUCCEEDS_GROUP } from '../../model/volumes/writers.ts';
import type { Row } from '../../rows/records/row.ts';
import { firstOf, heldAs, refuseAsked, refuseHostAccess } from './asked.ts';
import { hostAccess, refusal, refuseService, refuseStack, specsOf, whyBarred } from './host-access.ts';
import { labelSetting, protectionOf } from './reach.ts';
import { ownsFile, type Place, sharedThings } from './shared-things.ts';

/** A deploy writes these groups for unchanged services too. They change no container. */
const NOTES = [PLATFORMS_GROUP, SHARES_GROUP, SUCCEEDS_GROUP];

/**
 * A one-off command may have what its service has, but for ports. Its containers' label takes all domains from it. If the service is
 * only in a file, the command may have no more than a new service, and that label.
 */
function thingsHeld(place: Place, held: Service | undefined, { Labels, TaskTemplate }: ServiceSpec) {
  const { state, user, stack } = place;
  const name = Labels?.[ONE_OFF_LABEL];
  const isNewRun = !held && TaskTemplate.ContainerSpec.Labels?.[ONE_OFF_LABEL] === name;
  const original = isNewRun ? heldAs(state, name) : undefined;
  if (isNewRun && !original && name?.startsWith(`${stack}_`)) return [labelSetting(ONE_OFF_LABEL, name)];
  if (original?.stack !== stack || whyBarred(state, user, original) !== null)
    return (held ? specsOf(held) : []).flatMap((spec) => sharedThings(place, spec));
  const spec = withLabels({ ...original.spec, EndpointSpec: {} }, { [ONE_OFF_LABEL]: name });
  // Only a command from a file says which of its volumes are external.
  return [spec, withLabels(spec, { [EXTERNAL_LABEL]: undefined })].flatMap((one) => sharedThings(place, one));
}

/** Adds the version that a failed update would go back to. A forced update makes no version, so that may be one of an admin. */
function specsToJudge({ table }: State, service: Service, rows: readonly Row[]): ServiceSpec[] {
  const updates = rows.some(
    ({ id, group }) => id === service.id && [GROUPS.task, GROUPS.update].some((one) => one === group),
  );
  const former = updates && asksRollback(service.spec.UpdateConfig) && previousVersion(table, service.id);
  return [...specsOf(service), ...(former ? [withMade(service.spec, former)] : [])];
}

function refuseSpec(place: Place, held: Service | undefined, spec: ServiceSpec): Failure | null {
  const { state, user } = place;
  const had = thingsHeld(place, held, spec);
  const added = sharedThings(place, spec).find(
    ({ what, value }) => !had.some((one) => one.what === what && sameValue(one.value, value)),
  );
  const lock = held && lockText(held.spec);
  if (lock !== undefined && lockText(spec) !== lock)
    return refusal(user, `change or remove the access rule of ${spec.Name}`);
  return (
    refuseHostAccess(user, spec.Name, hostAccess(state, user, spec)) ??
    (added ? refusal(user, `give ${spec.Name} ${added.what}`, 'ask an admin to deploy that once') : null)
  );
}

/** Judges the deploy that would create these services anew. `state`: a copy from which they were removed. */
export function refuseReturn(state: State, user: User, stack: string, specs: ServiceSpec[]): Failure | null {
  const place = { state, user, stack, created: specs.map(({ Name }) => Name) };
  return (
    refuseAsked(state, user, { command: 'deploy', stack, services: specs }) ??
    firstOf(specs, (spec) => refuseSpec(place, undefined, spec))
  );
}

/** Compares whole stacks, since each service has the label of a stack's backup. */
function refuseProtection(state: State, trial: State, user: User, ids: readonly string[], stack: string) {
  const [before = [], after = []] = [state, trial].map(({ table }) =>
    protectionOf(
      [...new Set([...state.services.keys(), ...ids])].flatMap((id) => {
        const service = ids.includes(id) ? readService(table, id) : state.services.get(id);
        return service?.stack === stack ? (service.next?.spec ?? service.spec) : [];
      }),
    ),
  );
  const changed =
    before.find((one) => !after.some((other) => sameValue(one, other))) ??
    after.find((one) => one.volume === null && !before.some((other) => sameValue(one, other)));
  return changed
    ? refusal(user, `change how ${changed.volume ?? stack} is protected (label ${changed.key})`)
    : null;
}

/** `trial`: a copy of `state` with an empty outbox, on which the command has been carried out. */
export function refuseChanges(
  state: State,
  trial: State,
  user: User,
  findings?: VolumeFindings,
): Failure | null {
  const rows = [...trial.gossip.outbox.values()].filter(
    (row) => isServiceRow(row) && !NOTES.includes(row.group),
  );
  const ids = [...new Set(rows.map(({ id }) => id))];
  const held = ids.flatMap((id) => state.services.get(id) ?? []);
  const written = ids.flatMap((id) => readService(trial.table, id) ?? []);
  const found = foundVolumes(findings).find((name) => !isFolder(name));
  if (found) return refusal(user, `use the volume ${found}, which already exists on a host`);
  if (isUnanswered(state, findings)) return UNANSWERED;
  const ofService = (service: Service, spec: ServiceSpec): Failure | null => {
    const stack = spec.Labels?.[STACK_LABEL];
    if (!hasStack(user, stack)) return refuseStack(user, stack);
    const created = written.flatMap((one) =>
      one.stack === stack && !state.services.has(one.id) ? one.name : [],
    );
    return refuseSpec({ state, user, stack, findings, created }, state.services.get(service.id), spec);
  };
  return (
    firstOf(held, (one) => refuseService(state, user, one)) ??
    firstOf(written, (one) => firstOf(specsToJudge(trial, one, rows), (spec) => ofService(one, spec))) ??
    // An admin's service may wait to join a service of this name.
    firstOf(written, (one) =>
      state.services.has(one.id) ? null : refuseService(state, user, one, 'create'),
    ) ??
    firstOf(
      ids.flatMap((id) => readVersion(trial.table, id) ?? []),
      (file) => {
        const stack = file.stack ?? file.formerStack;
        const isOwn = hasStack(user, stack) && ownsFile({ state, user, stack }, file);
        return isOwn ? null : refusal(user, `change the ${file.kind} ${file.name}`);
      },
    ) ??
    firstOf(new Set([...held, ...written].flatMap(({ stack }) => stack ?? [])), (stack) =>
      refuseProtection(state, trial, user, ids, stack),
    )
  );
}
