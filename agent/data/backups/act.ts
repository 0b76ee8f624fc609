/** Makes one backup for the duty: reads its secrets here, and has the hosts of the data do the steps. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Outcome } from '../../../protocol/control/duties/duty.ts';
import type { BackupAction, BackupResult } from '../../../protocol/control/duties/types/backup.ts';
import { hostnamesOf } from '../../../protocol/model/volumes/hostnames.ts';
import { type Part, partsOf } from '../../../protocol/views/backups/contents.ts';
import { backupPlans, repositoryOf } from '../../../protocol/views/backups/plans.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { stepAt } from '../../between/operations/step.ts';
import { describeStack } from './definition.ts';
import type { BackingUp, Step } from './request.ts';
import type { SavedPart } from './snapshot.ts';
import { type StepResults, takeStep } from './steps.ts';

/** Each try may pause tasks, so tries are rarer than those of other duties. */
const RETRY_MS = 60_000;
const CREATE_MS = 20_000;

const askStep = <Asked extends Step>(member: BackingUp, host: HostId, body: Asked, signal: AbortSignal) =>
  stepAt<StepResults[Asked['step']]>(
    member,
    host,
    { call: 'backUp', body, here: () => takeStep(member, body, signal) },
    () => undefined,
    signal,
  );

const orThrow = <T extends object>(found: T | string): T => {
  if (typeof found === 'string') throw new Error(found);
  return found;
};

interface Try {
  member: BackingUp;
  common: Pick<Step, 'repository' | 'run'>;
  signal: AbortSignal;
  /** the answers of the hosts to the step `open`: the start of the backup by each one's clock */
  opened: Map<HostId, Promise<number>>;
}

/** A repository that is gone is not created again, since its disk may only be unmounted (rule G6). */
function open({ member, common, signal, opened }: Try, host: HostId, mayInit = false): Promise<number> {
  const { repository, run } = common;
  const [first] = opened.keys();
  const advice =
    first === undefined
      ? `no longer exists: restore it, or create a new one with \`shoal backups run --init ${run.name}\``
      : `is missing, though ${peerOf(member, first).name} has it: mount the same shared folder on both hosts`;
  const missing = `on ${peerOf(member, host).name}: the repository at ${repository.to} ${advice}`;
  const answer =
    opened.get(host) ??
    askStep(member, host, { ...common, step: 'open', mayInit }, signal).then(({ hasRepository, at }) =>
      hasRepository ? at : Promise.reject(new Error(missing)),
    );
  opened.set(host, answer);
  return answer;
}

/** Two hosts that create a repository at once damage it. So the backups that share an address get their turns by their names. */
async function awaitTurn({ member, common, signal }: Try, host: HostId): Promise<void> {
  const sharing = member.loop
    .read(backupPlans)
    .filter(({ settings }) => settings.to === common.repository.to);
  const turn = sharing.findIndex(({ name }) => name === common.run.name);
  if (turn < 1) return;
  const { hasRepository } = await askStep(member, host, { ...common, step: 'open', mayInit: false }, signal);
  if (!hasRepository) await sleep(turn * CREATE_MS, null, { signal });
}

/** If the standby's host fails, as when it cannot reach the repository, the host of the data makes the backup. */
async function save(work: Try, { host, volumes, commands, standby }: Part): Promise<SavedPart> {
  const { member, common, signal } = work;
  if (standby)
    try {
      await open(work, standby.host);
      const wanted = { volumes, from: host, since: await open(work, host), waitMs: standby.waitMs };
      return await askStep(member, standby.host, { ...common, ...wanted, step: 'standbys' }, signal);
    } catch (error) {
      signal.throwIfAborted();
      const text = `the backup of ${common.run.name} cannot read the standby of ${volumes.join(', ')}`;
      member.log('warn', text, { error: firstLineOf(error) });
    }
  return askStep(member, host, { ...common, volumes, commands, step: 'volumes' }, signal);
}

async function backUp(
  member: BackingUp,
  { name, at, mayInit, isScheduled }: BackupAction,
  signal: AbortSignal,
): Promise<BackupResult> {
  const { read } = member.loop;
  const plan = orThrow(
    read(backupPlans).find((one) => one.name === name) ?? `${name} is no longer set up for backups`,
  );
  const repository = orThrow(read((state) => repositoryOf(state, plan)));
  const parts = orThrow(read((state) => partsOf(state, plan)));
  const common = { repository, run: { name, kind: plan.kind, at, mesh: member.identity.mesh } };
  const work: Try = { member, common, signal, opened: new Map() };
  // A folder as the repository lies on the host of the data, whichever host has the duty.
  const first = parts[0]?.host ?? member.identity.host;
  if (mayInit) await awaitTurn(work, first);
  await open(work, first, mayInit);
  await Promise.all([
    ...parts.map(({ host }) => open(work, host)),
    Promise.allSettled(parts.map(({ standby }) => standby && open(work, standby.host))),
  ]);
  const definition = plan.kind === 'stack' ? await describeStack(member, name) : { stack: null, images: [] };
  const saved = await Promise.all(parts.map((part) => save(work, part)));
  const volumes = saved
    .flatMap((part) => part.volumes)
    .map((one) => ({ ...one, hostnames: read((state) => hostnamesOf(state, one.name)) }));
  const keep = isScheduled ? plan.settings.keep : undefined;
  const result = await askStep(
    member,
    first,
    { ...common, ...definition, step: 'finish', volumes, keep },
    signal,
  );
  return {
    ...result,
    pauseMs: Math.max(0, ...saved.map(({ pauseMs }) => pauseMs)),
    bytes: volumes.reduce((sum, { bytes }) => sum + bytes, result.bytes),
    addedBytes: saved.reduce((sum, { addedBytes }) => sum + addedBytes, result.addedBytes),
  };
}

export async function actOnBackup(
  member: BackingUp,
  action: BackupAction,
  late: AbortSignal,
): Promise<Outcome<BackupResult>> {
  const over = new AbortController();
  try {
    return { ok: true, result: await backUp(member, action, AbortSignal.any([late, over.signal])) };
  } catch (error) {
    return { ok: false, error: firstLineOf(error), retryAfterMs: RETRY_MS };
  } finally {
    over.abort();
  }
}
