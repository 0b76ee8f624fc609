/** The only writer of releases and verdicts (rule C90). */

import { isAnyJob } from '../../auction/jobs/former-runs.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { STOPPED_LABEL } from '../../base/formats/service-labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { formatStamp, hlcOfStamp } from '../../base/time.ts';
import { rendezvousHostFor } from '../../membership/verdict/responsible.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import type { ContainerSetup } from '../../model/services/changes.ts';
import { storedSpec } from '../../model/services/join.ts';
import { isGlobal, isOneOff, replicasOf } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { isStopped } from '../../model/services/read.ts';
import { releasesOf } from '../../model/services/releases/list.ts';
import { hasOlderRollback } from '../../model/services/releases/older.ts';
import type { Deploy, Release, ReleaseFacts, Verdict } from '../../model/services/releases/record.ts';
import {
  contentOf,
  hasBegun,
  isOpen,
  readVerdicts,
  releaseGroupsAt,
  releaseRowValues,
  VERDICTS_GROUP,
} from '../../model/services/releases/record.ts';
import { isSameSetup } from '../../model/services/releases/setup.ts';
import { isSameVersion } from '../../model/services/releases/versions.ts';
import { fieldGroupRowBy } from '../../model/services/rows.ts';
import { writeGroup } from '../../model/services/write.ts';
import { servingClaims } from '../../network/domains/served.ts';
import type { ClaimBody } from '../../rows/records/claim.ts';
import { isReleased, MAX_CLAIM_TEXT } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { currentGeneration } from '../../rows/records/generation.ts';
import { entriesOfService } from '../../rows/records/table.ts';
import { rowSizeFault, withEarlierStamp } from '../../rows/records/write.ts';
import { repeatedCrashes } from '../../views/trial/crashes.ts';
import { endingOf } from './ending.ts';
import { writeChangedGroups } from './spec-rows.ts';

const MAX_CHANGES = 12;
const MAX_NAMED_REMOVALS = 50;

/** The releases of one command, while it writes them. */
export interface DeployDraft {
  id: string;
  deploy: Deploy;
  /** the ids of the services that keep something until this deploy has worked */
  keeping: ReadonlySet<string>;
  /** the names of the services that must work, even if they get no new containers */
  awaited: readonly string[];
}

/** Call this after `beginCommandWrites`, and before the command writes anything. */
export function draftDeploy(state: State, about: Omit<Deploy, 'host'>): DeployDraft {
  const { caller, user, deployOptions } = state.out;
  const deploy = { caller, user, ...deployOptions, ...about, host: state.self };
  if (about.removed) deploy.removed = about.removed.slice(0, MAX_NAMED_REMOVALS);
  return { id: formatStamp(state.meta.hlc, state.self), deploy, keeping: new Set(), awaited: [] };
}

/**
 * Call this before the field groups of a service are written, and the returned function afterwards. That
 * takes the specification only if the release waits, and so is not in the groups.
 */
export function prepareRelease(state: State, draft: DeployDraft, held: Service | undefined) {
  const { id, deploy } = draft;
  const before = held && releasesOf(state.table, held.id);
  // A service that the same command changes and then restarts gets one release.
  const again = before?.all.find((one) => one.id === id);
  const replaced = before?.all.findLast((one) => hasBegun(one) && one !== again);
  const past = again ?? (held && replaced ? pastOf(state, held, replaced) : { isNew: true });
  if (held) for (const found of before?.all.filter(isOnlyFound) ?? []) store(state, held.id, found);

  // A recorded release ends a rollback of 0.8, so the field groups must first say what runs.
  if (held && before && hasOlderRollback(before.current))
    withEarlierStamp(state, before.current.stamp + 1, () =>
      writeChangedGroups(state, held.id, held.spec, true),
    );

  return (service: string, facts: ReleaseFacts, waiting?: ServiceSpec): void => {
    const spec = waiting ?? storedSpec(state.table, service);
    if (!spec || isOneOff({ spec })) return;
    const generation = currentGeneration(state.table, service);
    const writtenAs = state.out.asOf ?? state.meta.hlc;
    const content = contentOf(spec);
    const isRepeat = replaced !== undefined && isSameVersion(replaced, content);
    const renews = waiting !== undefined || !replaced?.generations.includes(generation);
    const isOnTrial = replaced !== undefined && isOpen(replaced) && replaced.mustRun === true;
    const mustRun = facts.mustRun ?? (renews || isOnTrial || draft.awaited.includes(spec.Name));
    const changes = [...(again?.changes ?? []), ...(facts.changes ?? [])];
    const release = {
      ...past,
      ...facts,
      ...content,
      id,
      deploy,
      isRepeat,
      writtenAs,
      at: Math.floor(state.wall),
      by: hostName(state, state.self),
      number: (replaced?.number ?? 0) + Number(!isRepeat),
      stamp: waiting ? writtenAs : hlcOfStamp(generation),
      generations: waiting ? [] : [...runningAlike(state, service, before?.all ?? [], content), generation],
      mustRun: mustRun && hasTasks(spec),
      keeps: facts.keeps ?? draft.keeping.has(service),
      changes: changes.slice(0, MAX_CHANGES).map((one) => elideMiddle(one, 200)),
      // A new secret does not change that the open deploy prunes the service, nor that its undo starts it.
      ...(deploy.kind === 'secret' &&
        replaced?.ends &&
        isOpen(replaced) && { ends: true, keeps: true, mustRun: false, wasDown: replaced.wasDown }),
    };
    store(state, service, release, changes.length === 0 && !renews && !facts.ends);
  };
}

const isOnlyFound = ({ row, spec }: Release): boolean => !row && spec !== undefined;

const hasTasks = (spec: ServiceSpec): boolean =>
  spec.Labels?.[STOPPED_LABEL] === undefined && (isGlobal(spec) || replicasOf(spec) > 0);

/** A release that takes over an open deploy has the same way back. */
function pastOf(state: State, held: Service, replaced: Release): Partial<Release> {
  const ending = endingOf(state, held);
  const isServing = servingClaims(state, held).length > 0;
  const isInLoop = !ending.isUnproven && repeatedCrashes(state, held) !== undefined;
  const isJob = isAnyJob(state, held) || ending.hadFinished;
  const isDown = isStopped(held) || (!isJob && (!isServing || isInLoop));
  const isUnderWay = isOpen(replaced) && !isServing;
  // A successor that has failed is still on trial, as long as others keep something for it.
  const isAwaited =
    replaced.verdict?.state === 'failed' &&
    [...state.services.values()].some((one) => one !== held && one.deferred?.awaits.includes(held.ownName));
  return {
    replaced: { id: replaced.id, ending },
    isNew: ((isUnderWay || isAwaited) && replaced.isNew) || (isStopped(held) && held.back?.from?.isNew),
    wasDown: isUnderWay && !isStopped(held) ? replaced.wasDown : isDown,
  };
}

/**
 * Lists the earlier generations with these containers that still have claims, which outlive their releases.
 */
function runningAlike(
  state: State,
  service: string,
  all: readonly Release[],
  setup: ContainerSetup,
): Generation[] {
  const alike = all.findLast((one) => hasBegun(one) && isSameSetup(one, setup))?.generations ?? [];
  const claimed = entriesOfService(state.table, service).flatMap(({ row, body }) =>
    row.kind === 'claim' && !isReleased(body as ClaimBody) ? row.group : [],
  );
  const own = currentGeneration(state.table, service);
  return alike.filter((one) => one !== own && claimed.includes(one)).slice(-50);
}

/** Takes a place in this host's ring that no kept release has. `isCopy`: it changes nothing (rule A7). */
function store(state: State, service: string, release: Release, isCopy = true): void {
  const own = (releasesOf(state.table, service)?.all ?? []).filter(({ row }) => row?.origin === state.self);
  let place = own.find(({ id }) => id === release.id)?.row?.place ?? 0;
  while (own.some(({ id, row }) => id !== release.id && row?.place === place)) place += 1;
  const by = release.byHost ? hostName(state, release.byHost) : release.by;
  const fits = (value: unknown): boolean =>
    !rowSizeFault(state.config.tunables, '', { writes: Number.MAX_SAFE_INTEGER, value });
  const values = releaseRowValues({ ...release, by, spec: release.spec! }, fits);
  // An earlier stamp would lose against the release that has had this place.
  withEarlierStamp(state, undefined, () => {
    for (const [at, group] of releaseGroupsAt(place).entries())
      if (values[at] || fieldGroupRowBy(state.table, service, group, state.self)?.body.value)
        writeGroup(state, service, group, values[at], isCopy);
  });
}

/** Drops the verdicts whose releases are no longer kept. */
export function writeVerdict(state: State, service: string, release: string, verdict: Verdict): void {
  const own = readVerdicts(fieldGroupRowBy(state.table, service, VERDICTS_GROUP, state.self)?.body.value);
  const all = releasesOf(state.table, service)?.all ?? [];
  const kept = Object.entries(own).filter(([id]) => all.some((one) => one.id === id));
  const why = verdict.why && elideMiddle(verdict.why, MAX_CLAIM_TEXT);
  const entry = { generation: own[release]?.generation, ...verdict, why };
  writeGroup(state, service, VERDICTS_GROUP, { ...Object.fromEntries(kept), [release]: entry }, true);
}

/** Returns the host that took a deploy, or while that one is away, another operator host. */
export function judgeOf(state: State, deploy: string, origin: HostId): HostId | undefined {
  const able = liveHosts(state).filter((host) => state.gossip.members.get(host)?.role === 'operator');
  return rendezvousHostFor(deploy, able, { isPreferred: (host) => host === origin });
}
