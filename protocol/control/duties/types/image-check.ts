/**
 * Asks the registry for the digest of a tag, for all services that follow it, and begins their updates
 * (rule I1).
 */

import { digestOf } from '../../../base/formats/image-name.ts';
import type { State } from '../../../base/state.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import type { Hlc } from '../../../base/time.ts';
import { hostBody, hostName } from '../../../membership/verdict/view.ts';
import {
  IMAGE_CHECK_MEMORY,
  imageCheckSubject,
  type LastImageCheck,
  MAX_CHECK_ERROR_LENGTH,
  MAX_SERVICES_OFF_DIGEST,
  MAX_UNFIT_FOR_DIGEST,
} from '../../../model/autoupdate/checks.ts';
import { hasImageDigest, whyDigestRefused } from '../../../model/autoupdate/refused.ts';
import { type AutoUpdateSet, autoUpdateSets, serviceImage } from '../../../model/autoupdate/sets.ts';
import { MAX_PLATFORMS } from '../../../model/services/platforms.ts';
import { isStopped } from '../../../model/services/read.ts';
import { pendingReleaseBackup } from '../../../views/backups/before-release.ts';
import { autoUpdateStatus } from '../../../views/queries/auto-updates.ts';
import type { TagQuery } from '../../../views/queries/tags.ts';
import {
  containerSetupStamp,
  startAutoUpdate,
  whyAutoUpdateRefused,
} from '../../commands/services/auto-release.ts';
import type { Duty } from '../duty.ts';

interface Tag {
  name: string;
  id: string;
  tag: string;
  sets: AutoUpdateSet[];
}

export interface ImageCheckAction {
  query: TagQuery;
  /**
   * the stamp of each service's last change before the check, by id; a later deploy may have found a newer
   * digest
   */
  read: Record<string, Hlc>;
}

export interface ImageCheckResult {
  digest: string;
  platforms?: string[];
}

/**
 * When an update to a digest is due, the next check comes early, but at least this long after the last one.
 */
const MIN_PAUSE_MS = 10_000;

export const imageCheckDuty: Duty<Tag, LastImageCheck, ImageCheckAction, ImageCheckResult> = {
  ...IMAGE_CHECK_MEMORY,
  timeoutMs: 60_000,
  longestPauseMs: 600_000,
  subjects: (state) =>
    [
      ...Map.groupBy(
        autoUpdateSets(state).filter(({ members }) => !members.some(isStopped)),
        ({ tag }) => tag,
      ),
    ].map(([tag, sets]) => ({
      ...imageCheckSubject(tag),
      tag,
      sets,
    })),
  changesServices: true,
  isAble: (state, _, host) =>
    hostBody(state, host)?.engineKind !== 'none' && !state.membership.engineGone.has(host),
  newNotes: () => null,

  look(state, { subject: { tag, sets }, memory: held }) {
    const memory = held && { ...held, backups: awaitedBackups(state, sets) };
    // The host of the last check may have had a clock that was ahead.
    const pauseMs = memory ? Math.abs(state.wall - memory.at) : Number.POSITIVE_INFINITY;
    const isDue = (set: AutoUpdateSet): boolean =>
      pauseMs >= set.everyMs ||
      (pauseMs >= MIN_PAUSE_MS && autoUpdateStatus(state, set, memory).due !== undefined);
    if (!sets.some(isDue)) return memory && { memory };
    const members = sets.flatMap((set) => set.members);
    // The platforms of a known digest are not asked for, since Docker Hub would count that as a pull.
    const [digest = null, ...others] = new Set(members.map((one) => digestOf(serviceImage(one))));
    const known = memory?.digest ?? (others.length === 0 ? digest : null);
    const read = Object.fromEntries(members.map((one) => [one.id, containerSetupStamp(state, one)]));
    const query: TagQuery = { image: tag, need: 'always', ...(known && { known }) };
    return { memory: memory ?? undefined, action: { query, read } };
  },

  finish(state, { subject, memory }, { read }, result) {
    const last = noteCheck(state, subject, memory, result);
    const found = { image: `${subject.tag}@${last.digest}`, platforms: last.platforms };
    for (const set of subject.sets) {
      const { due } = autoUpdateStatus(state, set, last);
      if (due && set.members.every((one) => read[one.id] === containerSetupStamp(state, one)))
        startAutoUpdate(state, due, found);
    }
    return last;
  },
};

function awaitedBackups(state: State, sets: readonly AutoUpdateSet[]): LastImageCheck['backups'] {
  const backups = sets.flatMap(({ stack }) => {
    const pending = pendingReleaseBackup(state, stack);
    return stack && pending
      ? { stack, error: pending.error && elideMiddle(pending.error, MAX_CHECK_ERROR_LENGTH) }
      : [];
  });
  return backups.length > 0 ? backups.slice(0, MAX_UNFIT_FOR_DIGEST) : undefined;
}

function noteCheck(
  state: State,
  { tag, sets }: Tag,
  before: LastImageCheck | null,
  result: ImageCheckResult,
): LastImageCheck {
  const { digest } = result;
  const same = before?.digest === digest ? before : null;
  const listed = result.platforms ?? same?.platforms ?? [];
  const platforms =
    listed.length <= MAX_PLATFORMS && listed.every(({ length }) => length <= 40) ? listed : [];
  const behind = sets.flatMap(({ members }) => members).filter((one) => !hasImageDigest(one, digest));
  const unfit = behind.flatMap((one) => {
    const why = whyAutoUpdateRefused(state, one, { image: `${tag}@${digest}`, platforms });
    return why ? { id: one.id, why: elideMiddle(why, MAX_CHECK_ERROR_LENGTH) } : [];
  });
  const left = behind.filter((one) => whyDigestRefused(state, one, digest, same)).map(({ id }) => id);
  const at = Math.floor(state.wall);
  return {
    at,
    by: hostName(state, state.self),
    digest,
    since: Math.min(at, same?.since ?? at),
    platforms,
    left: left.slice(0, MAX_SERVICES_OFF_DIGEST),
    unfit: unfit.slice(0, MAX_UNFIT_FOR_DIGEST),
    backups: before?.backups,
  };
}
