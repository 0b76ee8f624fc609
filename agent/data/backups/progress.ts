/**
 * The call `backupProgress`: tells how much of each volume a host has saved. No row holds that, since it
 * changes each second.
 */
import { list, object, text } from '../../../protocol/base/wire/shape.ts';
import { backupParts } from '../../../protocol/views/backups/contents.ts';
import type { BackupPlan } from '../../../protocol/views/backups/plans.ts';
import { type AskContext, answeredOnly } from '../../between/calls/ask-hosts.ts';
import { queryCall } from '../../between/calls/question.ts';

const ASK_MS = 2_000;
const MAX_LINES = 100;
const request = object({ name: text(4096) });

type Host = { loop: object };
type Upload = { backup: string; line?: string };

const uploads = new WeakMap<object, Set<Upload>>();

/** The volumes that restic is reading on this host. */
export function activeBackupUploads({ loop }: Host): Set<Upload> {
  return uploads.getOrInsertComputed(loop, () => new Set());
}

export const backupProgressCall = queryCall({
  call: 'backupProgress',
  wanted: request,
  key: 'lines',
  answer: list(text(8192), MAX_LINES),
  here: async (host: Host, { name }) =>
    [...activeBackupUploads(host)].flatMap(({ backup, line }) => (backup === name && line ? [line] : [])),
});

async function askLines(member: AskContext, plan: BackupPlan): Promise<string[]> {
  const parts = member.loop.read((state) => backupParts(state, plan));
  if (typeof parts === 'string') return [];
  const hosts = new Set(parts.flatMap(({ host, standby }) => (standby ? [host, standby.host] : [host])));
  const asked = await backupProgressCall.ask(member, [...hosts], ASK_MS, { name: plan.name });
  return answeredOnly(asked).flatMap(({ answer }) => answer);
}

/** Returns a function that gives the latest progress lines of backups. Hosts that do not answer give none. */
export function watchBackupProgress(member: AskContext): (plans: BackupPlan[]) => Promise<string[]> {
  let lines: string[] = [];
  let askedAt = performance.now();
  return async (plans) => {
    if (performance.now() - askedAt < ASK_MS) return lines;
    lines = (await Promise.all(plans.map((plan) => askLines(member, plan)))).flat();
    askedAt = performance.now();
    return lines;
  };
}
