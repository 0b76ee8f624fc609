/**
 * Makes one backup for the backup duty: reads the secrets on this host, and has the hosts with the data run
 * the steps.
 */

import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import type { ActionOutcome } from '../../../protocol/control/duties/duty.ts';
import type { BackupAction, BackupResult } from '../../../protocol/control/duties/types/backup.ts';
import { RELEASE_LEVEL, releaseLevelOf } from '../../../protocol/membership/verdict/level.ts';
import { anonymousVolumeForBackup } from '../../../protocol/model/volumes/anonymous-restore.ts';
import { volumeHostnames } from '../../../protocol/model/volumes/hostnames.ts';
import {
  type AbsentVolume,
  absentVolumes,
  type BackupPart,
  backupContents,
  backupParts,
  unsavedVolume,
} from '../../../protocol/views/backups/contents.ts';
import {
  type BackupPlan,
  backupPlans,
  checkedRepositoryOf,
  stackPlansInMeshRepo,
} from '../../../protocol/views/backups/plans.ts';
import { repositoryTestStatus } from '../../../protocol/views/backups/repository-test.ts';
import { isLastBackupSuperseded, whyHalfRestored } from '../../../protocol/views/backups/superseded.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { missingVolumeError } from '../../drivers/engine/missing-volume.ts';
import { askBackupStep, missingRepoError, repoInitCommand } from './ask.ts';
import { stackBackupContents } from './definition.ts';
import { meshManifestContent } from './mesh-manifest.ts';
import type { BackupContext, BackupStep } from './request.ts';
import type { VolumeBackupResult } from './snapshot.ts';

/** Each try may pause tasks, so tries are rarer than those of other duties. */
const RETRY_MS = 60_000;

const orThrow = <T extends object>(found: T | string): T => {
  if (typeof found === 'string') throw new Error(found);
  return found;
};

interface Try {
  member: BackupContext;
  common: Pick<BackupStep, 'repository' | 'run' | 'isAwaited' | 'isBeforeRelease'>;
  signal: AbortSignal;
  /** the answers of the hosts to the step `open`: the start of the backup by each one's clock */
  opened: Map<HostId, Promise<number>>;
  /** says why a missing repository could not be created */
  trialError: string | null;
}

function open({ member, common, signal, opened, trialError }: Try, host: HostId): Promise<number> {
  const { repository, run } = common;
  const [finder] = opened.keys();
  const missing = (): Error =>
    trialError === null
      ? missingRepoError(member, { to: repository.to, host, finder, init: repoInitCommand(run.name) })
      : new Error(trialError);
  const answer =
    opened.get(host) ??
    askBackupStep(member, host, { ...common, step: 'open', mayInit: false }, signal).then(
      ({ hasRepository, at }) => (hasRepository ? at : Promise.reject(missing())),
    );
  opened.set(host, answer);
  return answer;
}

/** Returns what the manifest holds besides volumes. */
async function describe(member: BackupContext, { name, kind, settings }: BackupPlan) {
  if (kind === 'stack') return stackBackupContents(member, name);
  if (kind === 'volume') return { stack: null, images: [] };
  const mesh = orThrow(member.loop.read((state) => meshManifestContent(state, settings)));
  return { stack: null, images: [], mesh };
}

/**
 * Saves from the standby if there is one. If the standby host fails, for example to reach the repository, the
 * host of the data saves it.
 */
async function save(
  work: Try,
  { host, volumes, commands, standby }: BackupPart,
): Promise<VolumeBackupResult> {
  const { member, common, signal } = work;
  if (standby)
    try {
      await open(work, standby.host);
      const wanted = { volumes, from: host, since: await open(work, host), waitMs: standby.waitMs };
      return await askBackupStep(member, standby.host, { ...common, ...wanted, step: 'standbys' }, signal);
    } catch (error) {
      signal.throwIfAborted();
      const text = `the backup of ${common.run.name} cannot read the standby of ${volumes.join(', ')}`;
      member.log('warn', text, { error: firstLineOf(error) });
    }
  const request = { ...common, volumes, commands, step: 'volumes', skipsMissing: true } as const;
  return askBackupStep(member, host, request, signal);
}

/**
 * Opens the repository on all hosts, and returns the first one that has it, which is to finish the backup. A
 * folder as the repository lies on the host of the named volumes, whichever host has the duty.
 */
async function openAll(work: Try, parts: readonly BackupPart[]): Promise<HostId> {
  const named = parts.filter(({ isAnonymous }) => !isAnonymous).map(({ host }) => host);
  const hosts = [...named, ...parts.map(({ host }) => host)];
  if (named[0]) await Promise.allSettled([open(work, named[0])]);
  const [answers] = await Promise.all([
    Promise.allSettled(hosts.map((host) => open(work, host))),
    Promise.allSettled(parts.map(({ standby }) => standby && open(work, standby.host))),
  ]);
  const opener = hosts.find((_, at) => answers[at]?.status === 'fulfilled');
  const host = opener ?? named[0] ?? work.member.identity.host;
  await open(work, host);
  return host;
}

/**
 * Saves all parts that can be saved. `savers`: their hosts; `error`: the first failure of a part with named
 * volumes.
 */
async function saveAll(work: Try, parts: readonly BackupPart[]) {
  const saved: VolumeBackupResult[] = [];
  const failed: AbsentVolume[] = [];
  const note = (name: string, why: string): void =>
    void failed.push(work.member.loop.read((state) => unsavedVolume(state, name, why)));
  const answers = await Promise.allSettled(
    parts.map((part) => open(work, part.host).then(() => save(work, part))),
  );
  work.signal.throwIfAborted();
  let error: unknown;
  for (const [at, answer] of answers.entries()) {
    const { volumes, isAnonymous } = parts[at]!;
    if (answer.status === 'fulfilled') {
      saved.push(answer.value);
      for (const name of answer.value.missing ?? []) note(name, missingVolumeError(name));
      continue;
    }
    for (const name of volumes) note(name, firstLineOf(answer.reason));
    if (!isAnonymous) error ??= answer.reason;
  }
  const savers = parts.filter((_, at) => answers[at]?.status === 'fulfilled').map(({ host }) => host);
  return { saved, savers, failed, error };
}

/** Lists the stacks to which the mesh's `keep` applies now. */
const stacksWithAllVolumes = (state: State): string[] =>
  stackPlansInMeshRepo(state)
    .filter((plan) => absentVolumes(state, plan).length === 0)
    .map(({ name }) => name);

const factsOf = (state: State, volume: string) => ({
  hostnames: volumeHostnames(state, volume),
  anonymous: anonymousVolumeForBackup(state, volume),
});

async function backUp(
  member: BackupContext,
  { name, at, isScheduled, isAwaited, release }: BackupAction,
  signal: AbortSignal,
): Promise<BackupResult> {
  const { read } = member.loop;
  const plan = orThrow(
    read(backupPlans).find((one) => one.name === name) ?? `${name} is no longer set up for backups`,
  );
  const repository = orThrow(read((state) => checkedRepositoryOf(state, plan)));
  const parts = orThrow(read((state) => backupParts(state, plan)));
  const away = read((state) => absentVolumes(state, plan));
  // A deployer cannot skip the backup before a release, and a missing anonymous volume may be only a cache.
  const isMissed = ({ unnamed }: AbsentVolume): boolean => release === undefined || !unnamed;
  const awaited = away.find(isMissed);
  if (awaited && (release !== undefined || parts.length === 0)) throw new Error(awaited.why);
  const run = { name, kind: plan.kind, at, mesh: member.identity.mesh };
  const common = { repository, isAwaited, run, isBeforeRelease: release === undefined ? undefined : true };
  const trialError = read((state) => repositoryTestStatus(state, plan).error);
  const work: Try = { member, common, signal, opened: new Map(), trialError };
  const first = await openAll(work, parts);
  const definition = await describe(member, plan);
  const { saved, savers, failed, error } = await saveAll(work, parts);
  const absent = [...away, ...failed];
  const missed = absent.find(isMissed);
  const finisher = savers.includes(first) ? first : (savers[0] ?? first);
  // An earlier release would store a partial backup as a whole one, and let `keep` count it.
  const isOlder = read((state) => releaseLevelOf(state, finisher)) < RELEASE_LEVEL;
  if (missed && (release !== undefined || saved.length === 0 || isOlder))
    throw error ?? new Error(missed.why);
  const volumes = saved
    .flatMap((part) => part.volumes)
    .map((one) => ({ ...one, ...read((state) => factsOf(state, one.name)) }));
  // Deleting locks the repository, so the mesh's own backup deletes the old backups of all its stacks at
  // once.
  const deletes = isScheduled && (plan.kind === 'mesh' || !plan.isOfMesh);
  const keep = deletes ? plan.settings.keep : undefined;
  const stacks = plan.kind === 'mesh' ? read(stacksWithAllVolumes) : undefined;
  const supersedes = read((state) => isLastBackupSuperseded(state, plan));
  const mixed = isAwaited ? null : read((state) => whyHalfRestored(state, plan));
  if (mixed !== null) throw new Error(mixed);
  const isOnlyHost = work.opened.size === 1;
  const contents = { ...definition, stacks, volumes, absent: absent.map((one) => one.name) };
  const finish = { ...common, ...contents, step: 'finish', keep, supersedes, isOnlyHost } as const;
  const result = await askBackupStep(member, finisher, finish, signal);
  if (missed) throw new Error(`${missed.why}; the other volumes are saved`);
  const [gap] = release === undefined ? read((state) => backupContents(state, plan).gaps) : [];
  return {
    ...result,
    gap,
    pauseMs: Math.max(0, ...saved.map(({ pauseMs }) => pauseMs)),
    bytes: volumes.reduce((sum, { bytes }) => sum + bytes, result.bytes),
    addedBytes: saved.reduce((sum, { addedBytes }) => sum + addedBytes, result.addedBytes),
  };
}

export async function actOnBackup(
  member: BackupContext,
  action: BackupAction,
  late: AbortSignal,
): Promise<ActionOutcome<BackupResult>> {
  const over = new AbortController();
  try {
    return { ok: true, result: await backUp(member, action, AbortSignal.any([late, over.signal])) };
  } catch (error) {
    return { ok: false, error: firstLineOf(error), retryAfterMs: RETRY_MS };
  } finally {
    over.abort();
  }
}
