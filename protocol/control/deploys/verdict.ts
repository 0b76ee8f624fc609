/** The one function that says how a deploy fares, and what becomes of each of its releases (rule C24). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp } from '../../base/time.ts';
import type { Release, Verdict } from '../../model/services/releases/record.ts';
import { hasBegun } from '../../model/services/releases/record.ts';
import { wayBack } from '../../model/services/releases/way-back.ts';
import { replacesPruned } from '../../model/volumes/successors.ts';
import type { Fate, Part } from './fate.ts';
import { fateOf } from './fate.ts';
import { stays } from './stays.ts';

/** A later release of these kinds builds on an open one, and so takes its deploy over. */
const BUILDS_ON = ['file', 'update', 'docker', 'secret'];

/** Returns the release of a later command, if one has changed the service since. */
export const successorOf = ({ service, release }: Part): Release | undefined =>
  service.releases.find((one) => one.deploy && one.id > release.id && one.undo?.of !== release.id);

/** A hotfix does not build on a release that still waits, since it must not wait for a migration. */
export function isTakenOver(part: Part): boolean {
  const { release } = part;
  const later = successorOf(part);
  const kind = later?.deploy?.kind ?? '';
  if (!later || release.undo || !BUILDS_ON.includes(kind)) return false;
  return hasBegun(release) || !hasBegun(later) || kind === 'file';
}

/** Undefined if the release no longer says what runs, and does not count. */
function fateIn(state: State, part: Part, all: readonly Part[]): Fate | undefined {
  const { release, service } = part;
  const { verdict } = release;
  if (verdict?.state === 'replaced' || (!verdict && isTakenOver(part))) return undefined;
  // A later release of the same group is its fix.
  if (
    verdict &&
    isTakenOver(part) &&
    all.some((one) => one.service === service && one.release.id === successorOf(part)?.id)
  )
    return undefined;
  if (verdict) return verdict.isCause ? { state: 'failed', why: verdict.why ?? '' } : { state: 'passed' };
  const later = successorOf(part);
  // A change of settings leaves a release waiting, and loses against newer containers in a partition.
  const isInForce = release.id === service.next?.id || release.stamp === hlcOfStamp(service.generation);
  if (isInForce && (!later || !hasBegun(release))) return fateOf(state, part, all);
  return release.undo || !later ? undefined : { state: 'failed', why: 'another command has changed it' };
}

interface Judgement {
  /** for the releases whose verdict is due now */
  verdicts: Map<Part, Verdict>;
  /** some release is making progress */
  advances: boolean;
}

/** `all`: the releases of a deploy, and of those that it has taken over. */
export function judgeDeploy(state: State, all: readonly Part[], hasStalled: boolean): Judgement {
  const fates = new Map(all.map((part) => [part, fateIn(state, part, all)]));
  const advances = [...fates.values()].some((fate) => fate?.state === 'advances');
  const inState = (wanted: Fate['state']): Part[] => all.filter((part) => fates.get(part)?.state === wanted);
  const waiting = inState('waits');
  // The releases that wait for another one, or for an address to be taken over, are not the cause of a stall.
  const starting = waiting.filter(({ release }) => hasBegun(release) && release.mustRun);
  const stalled = hasStalled && !advances ? (starting.length > 0 ? starting : waiting) : [];
  const failed = [...inState('failed'), ...stalled];
  const whyOf = (part: Part): string => Object(fates.get(part)).why;
  const counted = all.filter((part) => fates.get(part));
  const staying = failed.length > 0 ? counted.filter((part) => staysIn(state, part, counted, failed)) : [];
  // The job of a deploy that was taken over may have changed the data too.
  const hasMigrated = all.some(
    (part) =>
      !fates.get(part) &&
      hasBegun(part.release) &&
      part.release.mustRun &&
      !part.release.updateFailure &&
      isDeployJob(state, part.service),
  );
  const isWhole = !hasMigrated && isUndoneAsWhole(state, counted, failed, staying);
  // A service that was down before is no reason to keep what the others have dropped.
  const cause = failed.find(({ release }) => !release.wasDown || release.isNew);
  // After a failure no address is taken over any more.
  const isPending = (part: Part): boolean =>
    !stalled.includes(part) && (!cause || starting.includes(part) || !hasBegun(part.release));
  const isOver = isWhole || (!advances && !waiting.some(isPending));

  // A deploy that was taken over may have created the service.
  const createdBy = ({ service }: Part): string => all.find((one) => one.service === service)!.release.id;

  function verdictOf(part: Part): Verdict | undefined {
    if (!fates.get(part)) return isOver ? { state: 'replaced' } : undefined;
    const goesBack =
      !staying.includes(part) &&
      ((isWhole && mayGoWithOthers(part, createdBy(part), counted, staying)) || goesBackAlone(part));
    if (failed.includes(part))
      return { state: goesBack ? 'undone' : 'failed', why: whyOf(part), isCause: true };
    if (!isOver) return undefined;
    if (!cause) return { state: 'worked' };
    return { state: goesBack ? 'undone' : 'kept', why: `${cause.service.name} has failed: ${whyOf(cause)}` };
  }

  /** A new service that fails gives way only to a pruned one, which returns unless its successor stays. */
  function goesBackAlone(part: Part): boolean {
    const { isNew, ends } = part.release;
    const isPair = (one: Part, old: Part): boolean =>
      Boolean(one.release.isNew && old.release.ends) && replacesPruned(one.service, old.service);
    if (!ends)
      return (
        failed.includes(part) &&
        (!isNew || counted.some((old) => isPair(part, old) && !staying.includes(old) && goesBackAlone(old)))
      );
    const successors = counted.filter((one) => isPair(one, part));
    return successors.length > 0 && successors.every((one) => failed.includes(one) && !staying.includes(one));
  }

  const open = all.filter(({ release }) => !release.verdict);
  const due = open.flatMap((part) => {
    const verdict = verdictOf(part);
    return verdict ? [[part, verdict] as const] : [];
  });
  return { verdicts: new Map(due), advances };
}

/** The services that go back may need a new one, if their way back is no older than that. */
function mayGoWithOthers({ release: { isNew } }: Part, id: string, all: Part[], staying: Part[]): boolean {
  return (
    !isNew ||
    all.some(({ service, release }) => {
      const back = release.isNew ? undefined : wayBack(service.releases, release);
      return back && (!back.deploy || back.id < id) && staying.every((one) => one.service !== service);
    })
  );
}

function staysIn(state: State, part: Part, all: readonly Part[], failed: readonly Part[]): boolean {
  const { verdict, isNew } = part.release;
  // A service that is merely new is no obstacle once it has failed.
  if (verdict) return verdict.state !== 'undone' && (!isNew || stays(state, part, all, failed));
  return successorOf(part) && hasBegun(part.release) ? true : stays(state, part, all, failed);
}

/**
 * Once a release stays, old code may no longer fit the schema, a password or a queue, so only the services
 * that fail go back. The same holds for a new value of a secret, since the old one may be invalid by now.
 */
function isUndoneAsWhole(state: State, all: Part[], failed: Part[], staying: Part[]): boolean {
  const isHarmless = (part: Part): boolean =>
    !part.release.mustRun ||
    (failed.includes(part) && (isDeployJob(state, part.service) || successorOf(part) !== undefined));
  return (
    failed.some(({ release }) => !release.wasDown || release.isNew || !hasBegun(release)) &&
    staying.every(isHarmless) &&
    all.every(({ release }) => release.deploy?.kind !== 'secret' && release.verdict?.state !== 'worked') &&
    all.some((part) => !staying.includes(part) && !part.release.isNew)
  );
}
