/**
 * Writes the way back of a release whose deploy has failed (rule C24). The field groups get a stamp just
 * above those that they replace, so they lose against every later command, even one that this host has not
 * seen.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import type { Hlc } from '../../base/time.ts';
import { describeSpecChanges } from '../../model/services/changes.ts';
import { hasDeferredRemovals, isAbsent, STOPPED_BY_DEPLOY } from '../../model/services/deferred.ts';
import { specWithWantedAddresses } from '../../model/services/owners.ts';
import { modeOf } from '../../model/services/parts.ts';
import { publishedAddresses, withoutAddresses } from '../../model/services/published.ts';
import type { Service } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import type { Release, Verdict } from '../../model/services/releases/record.ts';
import { hasBegun, hasPassed, isAskedFor } from '../../model/services/releases/record.ts';
import { specOfVersion, withFormerAccessRule } from '../../model/services/releases/setup.ts';
import { isSameVersion } from '../../model/services/releases/versions.ts';
import { wayBack } from '../../model/services/releases/way-back.ts';
import { withDomainsForPorts, withNetworksOf } from '../../model/services/rolled-back.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import { replacesPruned } from '../../model/volumes/successors.ts';
import { servingClaims } from '../../network/domains/served.ts';
import { MAX_CLAIM_TEXT } from '../../rows/records/claim.ts';
import { withEarlierStamp } from '../../rows/records/write.ts';
import { awaitedServices } from '../../views/queries/failing.ts';
import { hasFailedUpdate } from '../../views/queries/update-outcome.ts';
import {
  addressesOnWayBack,
  hasNewerTask,
  rewriteDeferredRemovals,
  writeDeferredRemovals,
} from '../change/defer.ts';
import { deferNetworkRemovals } from '../change/kept-parts.ts';
import { draftDeploy, prepareRelease, writeVerdict } from '../change/record.ts';
import { writeChangedGroups } from '../change/spec-rows.ts';
import { withSuccessorsRule } from '../change/successors-rule.ts';
import type { Part } from './fate.ts';
import { successorOf } from './verdict.ts';

interface Return {
  service: Service;
  /** the release that has failed, and the one that is to run */
  of: Release;
  to: Release | undefined;
  why: string;
  stamp: Hlc;
  keepsContainers?: boolean;
}

/** `isPartial`: other services keep their new release, so the database may have moved to another network. */
export function undoReleases(
  state: State,
  parts: readonly Part[],
  verdicts: ReadonlyMap<Part, Verdict>,
  isPartial: boolean,
): void {
  const returns = parts
    .filter((part) => !successorOf(part))
    .map((part): Return => {
      const { service, release } = part;
      const to = release.isNew ? undefined : wayBack(service.releases, release);
      const { why = '', isCause } = verdicts.get(part) ?? {};
      const keepsContainers = !isCause && to !== undefined && isOnlyRestarted(state, part, to, parts);
      return { service, of: release, to, why, stamp: release.writtenAs + 1, keepsContainers };
    });
  writeReturns(state, 'undo', returns, isPartial);
}

/** A second restart undoes nothing, unless the service follows a dependency that returns (rule C26). */
function isOnlyRestarted(
  state: State,
  { service, release }: Part,
  to: Release,
  all: readonly Part[],
): boolean {
  const returns = (name: string): boolean => all.some((one) => one.service.ownName === name);
  return (
    hasBegun(release) &&
    isSameVersion(release, to) &&
    servingClaims(state, service).every(({ row }) => row.group === service.generation) &&
    !service.dependsOn.some((one) => one.restart && returns(one.service))
  );
}

function writeReturns(
  state: State,
  kind: 'undo' | 'redo',
  returns: readonly Return[],
  isPartial: boolean,
): void {
  const draft = draftDeploy(state, { kind });
  const others = [...state.services.values()].filter((one) =>
    returns.every(({ service }) => service !== one),
  );
  const taken = others.map(specWithWantedAddresses).flatMap(publishedAddresses);
  const steps = returns.map((one) => ({
    held: one.service,
    spec: withoutAddresses(specOfReturn(state, one, isPartial), taken),
  }));
  const networksOf = deferNetworkRemovals(
    { origin: 'rollback', services: steps, stack: returns[0]?.service.stack ?? null },
    steps.filter((step) => hasNewerTask(state, step)),
    steps.some((step) => hasNewerTask(state, step)),
  );
  for (const [at, { service, of, to, why, stamp }] of returns.entries()) {
    const step = steps[at]!;
    const isRemoved = !to || (kind === 'redo' && of.ends);
    const kept = isRemoved ? STOPPED_BY_DEPLOY : networksOf(step, addressesOnWayBack(state, step, taken));
    // What an earlier file has left to remove is no business of an update.
    const isOwn = isRemoved || of.ends || of.deploy?.kind === 'file' || !service.deferred;
    const record = prepareRelease(state, draft, service);
    withEarlierStamp(state, stamp, () => {
      writeChangedGroups(state, service.id, step.spec);
      const undo = { of: of.id, to: to?.id ?? '', why: elideMiddle(why, MAX_CLAIM_TEXT) };
      const keeps = isOwn && !isRemoved && hasDeferredRemovals(kept);
      const changes = describeSpecChanges(service.spec, step.spec);
      record(service.id, { undo, keeps, changes, isNew: false, ...(isRemoved && { mustRun: false }) });
      if (isOwn && !service.deferred) writeDeferredRemovals(state, service, kept);
    });
    if (isOwn && service.deferred) rewriteDeferredRemovals(state, service, kept);
  }
}

/** Replica counts and protection stay as they are, and an access rule that the deploy has dropped returns. */
function specOfReturn(
  state: State,
  { service, of, to, keepsContainers }: Return,
  isPartial: boolean,
): ServiceSpec {
  const present = { ...service.spec, Name: service.ownName };
  if (!to) return present;
  if (of.ends) return isAbsent(service) ? withSuccessorsRule(present, successorsOf(state, service)) : present;
  const version = specOfVersion(present, keepsContainers ? { ...to, task: present.TaskTemplate } : to);
  const earlier = to === of ? version : withFormerAccessRule(version, to.accessRule);
  const Mode = to.spec && modeOf(to.spec) !== modeOf(present) ? to.spec.Mode : present.Mode;
  const spec = { ...withDomainsForPorts(present, earlier), ...(Mode && { Mode }) };
  const handedOver = service.deferred?.handedOver ?? [];
  return isPartial ? withNetworksOf(hasBegun(of) ? present : of.spec!, spec, handedOver) : spec;
}

const successorsOf = (state: State, pruned: Service): Service[] =>
  awaitedServices(state, pruned).filter(
    (one) => askedRelease(one.releases)?.isNew && replacesPruned(one, pruned),
  );

/** If the way back fails in its turn, a release that had not failed itself is the better one. */
export function keepUndoneRelease(state: State, { service, release: { undo } }: Part): void {
  const { verdict, id = '' } = service.releases.find((one) => one.id === undo?.of && hasBegun(one)) ?? {};
  if (verdict?.state === 'undone' && !verdict.isCause && hasFailedUpdate(state, service))
    writeVerdict(state, service.id, id, { ...verdict, state: 'kept' });
}

/**
 * Finds an undo that later news has made wrong: its release has worked on the other side of a partition, or
 * that side has a newer way back.
 */
export function overruledUndo({
  releases,
}: Service): { undo: Release; of: Release; to: Release } | undefined {
  const undos = releases.filter((one) => one.undo && one.deploy);
  const latest = Math.max(...undos.map(({ writtenAs }) => writtenAs));
  for (const undo of undos.filter(({ writtenAs }) => writtenAs === latest)) {
    // A later command has said what is to run.
    if (releases.some((one) => isAskedFor(one) && one.id > undo.id)) continue;
    const [of, was] = [undo.undo?.of, undo.undo?.to].map((id) => releases.find((one) => one.id === id));
    const to = of && (hasPassed(of) ? of : wayBack(releases, of));
    if (!of || !to || to === was) continue;
    if (to === of || (was && releases.indexOf(to) > releases.indexOf(was))) return { undo, of, to };
  }
  return undefined;
}

export function repairUndo(
  state: State,
  service: Service,
  { undo, of, to }: NonNullable<ReturnType<typeof overruledUndo>>,
): void {
  beginCommandWrites(state);
  const { why = '' } = undo.undo ?? {};
  writeReturns(
    state,
    to === of ? 'redo' : 'undo',
    [{ service, of, to, why, stamp: undo.writtenAs + 1 }],
    false,
  );
}
