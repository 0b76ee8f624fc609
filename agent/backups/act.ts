/** Makes one backup for the duty: reads its secrets here, and has the hosts of the data do the steps. */
import { partsOf } from '../../protocol/backups/contents.ts';
import { backupPlans, repositoryOf } from '../../protocol/backups/plans.ts';
import type { Outcome } from '../../protocol/duties/duty.ts';
import type { BackupJob, BackupResult } from '../../protocol/duties/types/backup.ts';
import type { HostId } from '../../protocol/identity.ts';
import { peerOf, reach } from '../calls/reach.ts';
import type { Member } from '../member.ts';
import { remoteOperation } from '../operations/call.ts';
import { firstLineOf } from '../system/error-text.ts';
import { describeStack } from './definition.ts';
import type { Step } from './request.ts';
import { type StepResults, takeStep } from './steps.ts';

/** Each try may pause tasks, so tries are rarer than those of other duties. */
const RETRY_MS = 60_000;

async function askStep<Asked extends Step>(
  member: Member,
  host: HostId,
  step: Asked,
  signal: AbortSignal,
): Promise<StepResults[Asked['step']]> {
  const peer = peerOf(member, host);
  try {
    if (host === member.identity.host)
      return (await takeStep(member, step, signal)) as StepResults[Asked['step']];
    const stream = await reach(member, host, signal);
    return await remoteOperation<StepResults[Asked['step']]>(stream, 'backUp', step, peer)(() => undefined);
  } catch (error) {
    throw new Error(`on ${peer.name}: ${firstLineOf(error)}`);
  }
}

const orThrow = <T extends object>(found: T | string): T => {
  if (typeof found === 'string') throw new Error(found);
  return found;
};

async function backUp(
  member: Member,
  { name, at, mayInit }: BackupJob,
  signal: AbortSignal,
): Promise<BackupResult> {
  const { read } = member.loop;
  const plan = orThrow(
    read(backupPlans).find((one) => one.name === name) ?? `${name} has no backups any more`,
  );
  const repository = orThrow(read((state) => repositoryOf(state, plan)));
  const parts = orThrow(read((state) => partsOf(state, plan)));
  const common = { repository, run: { name, kind: plan.kind, at, mesh: member.identity.mesh } };
  // A folder as the repository lies on the host of the data, whichever host has the duty.
  const first = parts[0]?.host ?? member.identity.host;
  await askStep(member, first, { ...common, step: 'open', mayInit }, signal);
  const definition = plan.kind === 'stack' ? await describeStack(member, name) : { stack: null, images: [] };
  const saved = await Promise.all(
    parts.map(({ host, ...part }) => askStep(member, host, { ...common, ...part, step: 'volumes' }, signal)),
  );
  const volumes = saved.flatMap((part) => part.volumes);
  const { keep } = plan.settings;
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
  member: Member,
  job: BackupJob,
  late: AbortSignal,
): Promise<Outcome<BackupResult>> {
  const over = new AbortController();
  try {
    return { ok: true, result: await backUp(member, job, AbortSignal.any([late, over.signal])) };
  } catch (error) {
    return { ok: false, error: firstLineOf(error), retryAfterMs: RETRY_MS };
  } finally {
    over.abort();
  }
}
