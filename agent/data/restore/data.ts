/** The steps that the restores of stacks and of volumes share: the choice of a backup, and a look at the data that hosts have. */
import { z } from 'zod';
import type { Repository } from '../../../protocol/base/contract/backups.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { cleanPath, isFolder } from '../../../protocol/base/formats/folder.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import {
  type DataFindings,
  planRefill,
  type Refill,
  type SavedData,
} from '../../../protocol/control/commands/volumes/refill.ts';
import { answersOf, presentHosts } from '../../between/calls/ask-hosts.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { repositoryBody } from '../backups/request.ts';
import { askVolumes } from '../volumes/call-volumes.ts';
import type { Restoring } from './write.ts';

const LOOK_MS = 10_000;

export const choiceBody = z.strictObject({ from: repositoryBody.optional(), atMs: z.number().optional() });

async function findData(member: Restoring, { to }: Repository, volumes: string[]): Promise<DataFindings> {
  const folder = isFolder(to) ? cleanPath(to) : null;
  const names = [...new Set(volumes.concat(folder ?? []))];
  const asked = await askVolumes(member, presentHosts(member), LOOK_MS, names);
  const answers = answersOf(asked);
  const holders = (name: string): HostId[] =>
    answers.flatMap(({ host, answer }) =>
      answer.some((one) => one.name === name && !one.isEmpty) ? host : [],
    );
  const heard = answers.map(({ host }) => host);
  return {
    filled: Object.fromEntries(volumes.map((name) => [name, holders(name)])),
    heard,
    able: folder === null ? heard : holders(folder),
  };
}

/** Returns one decision for each volume, and the hosts that can read the backup. Throws if a deploy would refuse `specs`. */
export async function planData(
  member: Restoring,
  repository: Repository,
  specs: ServiceSpec[],
  volumes: readonly SavedData[],
): Promise<{ plan: Refill[]; able: HostId[] }> {
  const findings = await findData(
    member,
    repository,
    volumes.map(({ name }) => name),
  );
  const plan = orFail(member.loop.read((state) => planRefill(state, specs, volumes, findings)));
  return { plan, able: findings.able };
}

export function keptText(
  member: Restoring,
  volume: string,
  { host, isSeen }: Refill & { action: 'keep' },
): string {
  const { name } = peerOf(member, host);
  return isSeen ? `${volume} has data on ${name}` : `${volume} is on ${name}, which does not answer`;
}

export function formerNote(member: Restoring, volume: string, former: HostId): string {
  const { name } = peerOf(member, former);
  return `the copy of ${volume} on ${name} may be newer than the backup. It is kept: if ${name} comes back, \`shoal volume use ${volume} ${name}\` switches to that copy`;
}
