/**
 * Judges a deployer's command by the rows that it has written on a copy of the state (rule A7). So one check covers each way to a
 * service: a deploy, a rollback, `--prune`, a new secret, and the restart of a dependant.
 */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { isFolder } from '../../base/formats/folder.ts';
import { baseName } from '../../base/formats/grants.ts';
import { hasStack } from '../../base/formats/rights.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { readVersion } from '../../model/objects/files/versions.ts';
import { changesOf } from '../../model/services/changes.ts';
import { DEFERRED_GROUP } from '../../model/services/deferred.ts';
import {
  asksRollback,
  formerVersions,
  lastWorking,
  PREVIOUS_GROUP,
  previousVersion,
  withMade,
} from '../../model/services/history.ts';
import { KEPT_GROUP } from '../../model/services/kept-defaults.ts';
import { ORIGINS_GROUP } from '../../model/services/origins.ts';
import { PLATFORMS_GROUP } from '../../model/services/platforms.ts';
import { GROUPS, readService, type Service } from '../../model/services/read.ts';
import { specOfVersion } from '../../model/services/releases.ts';
import { isRepeatedRow, isServiceRow } from '../../model/services/rows.ts';
import { foundVolumes, isUnanswered, UNANSWERED } from '../../model/volumes/fresh.ts';
import { nameOfReplica } from '../../model/volumes/of-slot.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import { SHARES_GROUP } from '../../model/volumes/strangers.ts';
import { SUCCEEDS_GROUP } from '../../model/volumes/writers.ts';
import type { Row } from '../../rows/records/row.ts';
import { firstOf, refuseAsked } from './asked.ts';
import { grantsOf, wantedSpec } from './grants.ts';
import { hostAccess, refusal, refuseService, refuseStack, specsOf, whyBarred } from './host-access.ts';
import { asRoot, type Obstacle, refuseObstacles, ungranted } from './obstacles.ts';
import { protectionOf } from './reach.ts';
import { withoutRepeats } from './repeats.ts';
import { ownsFile, type Place } from './shared-things.ts';

/** A deploy writes these groups for unchanged services too. They change no container. */
const NOTES = [DEFERRED_GROUP, KEPT_GROUP, ORIGINS_GROUP, PLATFORMS_GROUP, SHARES_GROUP, SUCCEEDS_GROUP];

/** Adds the version that a failed update would go back to. A forced update makes no version, so that may be one of an admin. */
function specsToJudge({ table }: State, service: Service, rows: readonly Row[]): ServiceSpec[] {
  const updates = rows.some(
    ({ id, group }) => id === service.id && [GROUPS.task, GROUPS.update].some((one) => one === group),
  );
  const former = updates && asksRollback(service.spec.UpdateConfig) && previousVersion(table, service.id);
  if (!former) return specsOf(service);
  // After a new version, the settings that would return are those that the service has had until now.
  const makesVersion = rows.some(({ id, group }) => id === service.id && group === PREVIOUS_GROUP);
  const older = makesVersion ? undefined : lastWorking(formerVersions(table, service.id));
  return [
    ...specsOf(service),
    withMade(service.spec, former),
    ...(older ? [specOfVersion(service.spec, older)] : []),
  ];
}

const obstaclesOf = (place: Place, held: Service | undefined, spec: ServiceSpec): Obstacle[] => [
  ...ungranted(place, held, spec),
  ...asRoot(place.stack, spec, hostAccess(place.state, place.user, spec)),
];

function refuseOtherRule(user: User, held: Service | undefined, spec: ServiceSpec): Failure | null {
  const accessRule = held && accessRuleText(held.spec);
  if (accessRule === undefined || accessRuleText(spec) === accessRule) return null;
  return refusal(user, `change or remove the access rule of ${spec.Name}`);
}

/** Says what would change in each service that only an admin may change. */
function refuseBarred(state: State, trial: State, user: User, held: readonly Service[]): Failure | null {
  const clauses = held.flatMap((service) => {
    const why = whyBarred(state, user, service);
    if (why === null) return [];
    const after = readService(trial.table, service.id);
    const changes = after ? changesOf(wantedSpec(service), wantedSpec(after)) : ['removed'];
    const what = changes.length > 0 ? ` (${changes.join(', ')})` : '';
    return `${service.name}${what}, since it ${why}`;
  });
  return clauses.length > 0 ? refusal(user, `change ${clauses.join('; nor ')}`) : null;
}

/** Refuses a volume that no record knows although a host has it, unless it is granted. */
function refuseFound(state: State, user: User, stacks: string[], findings?: VolumeFindings): Failure | null {
  const hasGrant = (stack: string, name: string): boolean =>
    grantsOf(state, stack).some((one) => one.kind === 'volume' && nameOfReplica(baseName(one), 1) === name);
  const found = foundVolumes(findings).find(
    (name) => !isFolder(name) && !stacks.some((stack) => hasGrant(stack, name)),
  );
  return found ? refusal(user, `use the volume ${found}, which already exists on a host`) : null;
}

/** Judges the deploy that would create these services again. `state` is a copy from which they were removed. */
export function refuseReturn(state: State, user: User, stack: string, specs: ServiceSpec[]): Failure | null {
  const place = { state, user, stack, created: specs.map(({ Name }) => Name) };
  return (
    refuseAsked(state, user, { command: 'deploy', stack, services: specs }) ??
    refuseObstacles(
      user,
      specs.flatMap((spec) => obstaclesOf(place, undefined, spec)),
    )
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
  dueJobs: readonly Service[],
  findings?: VolumeFindings,
): Failure | null {
  const all = [...trial.gossip.outbox.values()].filter(
    (row) => isServiceRow(row) && !NOTES.includes(row.group) && !isRepeatedRow(trial.table, row),
  );
  const rows = withoutRepeats(state, trial, dueJobs, all);
  const ids = [...new Set(rows.map(({ id }) => id))];
  const held = ids.flatMap((id) => state.services.get(id) ?? []);
  const written = ids.flatMap((id) => readService(trial.table, id) ?? []);
  if (isUnanswered(state, findings)) return UNANSWERED;
  const stacks = [...new Set([...held, ...written].flatMap(({ stack }) => stack ?? []))];
  const judged = written.flatMap((one) =>
    specsToJudge(trial, one, rows).map((spec) => ({ spec, before: state.services.get(one.id) })),
  );
  const obstaclesIn = ({ spec, before }: (typeof judged)[number]): Obstacle[] => {
    const stack = spec.Labels?.[STACK_LABEL] ?? '';
    const created = written.flatMap((one) =>
      one.stack === stack && !state.services.has(one.id) ? one.name : [],
    );
    return obstaclesOf({ state, user, stack, findings, created }, before, spec);
  };
  return (
    firstOf(held, ({ stack }) => refuseStack(user, stack)) ??
    firstOf(judged, ({ spec }) => refuseStack(user, spec.Labels?.[STACK_LABEL])) ??
    refuseBarred(state, trial, user, held) ??
    firstOf(judged, ({ spec, before }) => refuseOtherRule(user, before, spec)) ??
    refuseObstacles(user, judged.flatMap(obstaclesIn)) ??
    refuseFound(state, user, stacks, findings) ??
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
    firstOf(stacks, (stack) => refuseProtection(state, trial, user, ids, stack))
  );
}
