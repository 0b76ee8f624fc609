// PostgreSQL with a standby copy on the hosts of a bed: its file, the time of its copy, and the failover.
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { type Bed, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { HEAL_MS } from '../../hosts/scenario.ts';
import { folderOf, problemsAt, volumesAt } from './answers.ts';
import { type Load, postgresFile, type Row } from './postgres.ts';

export { volumesAt } from './answers.ts';

export const VOLUME = 'pg_data';
const EVERY_MS = 1_000;

/**
 * Small log files make a small database with frequent checkpoints, which a copy without a freeze would not
 * survive.
 */
export const standbyFile = (settings: object = {}, volume: object = {}): string =>
  postgresFile({
    volume: { 'x-shoal': { copies: 1, every: `${EVERY_MS}ms`, ...settings }, ...volume },
    service: {
      environment: {
        POSTGRES_HOST_AUTH_METHOD: 'trust',
        POSTGRES_INITDB_ARGS: '--data-checksums --wal-segsize=1 --no-sync',
      },
      command: ['-c', 'min_wal_size=2MB', '-c', 'max_wal_size=8MB'],
    },
  });

/**
 * Waits until this host is told of a standby that was taken after `sinceMs`. Returns its host's index and its
 * time.
 */
export function untilCopied(
  bed: Bed,
  index: number,
  sinceMs: number,
  volume = VOLUME,
): Promise<{ standbyHost: number; takenAtMs: number }> {
  let seen: VolumeInfo['standby'];
  return until('a new standby', HEAL_MS, async () => {
    seen = (await volumesAt(bed.host(index))).find(({ name }) => name === volume)?.standby;
    const copy = seen?.copies.find(({ takenAt }) => Date.parse(takenAt ?? '') > sinceMs);
    return copy && { standbyHost: Number(copy.host.slice(1)), takenAtMs: Date.parse(copy.takenAt ?? '') };
  }).catch((cause) => {
    throw new Error(`no new standby: ${JSON.stringify(seen)}`, { cause });
  });
}

/**
 * Waits for a standby with new rows, and then for a random part of two intervals. Returns the index of the
 * standby's host.
 */
export async function untilRandomMoment(bed: Bed, primary: number, load: Load): Promise<number> {
  await load.more();
  const { standbyHost } = await untilCopied(bed, primary, Date.now());
  await sleep(Math.random() * 2 * EVERY_MS);
  return standbyHost;
}

/**
 * Runs the command that the alert names on this host. Returns the index of the new primary, and the stated
 * time of its standby.
 */
export async function failOver(bed: Bed, index: number): Promise<{ standbyHost: number; takenAtMs: number }> {
  const host = bed.host(index);
  // A host of the previous release names `failover`.
  const { command } = await until('an alert names the takeover', HEAL_MS, async () =>
    (await problemsAt(host, 'waits-for-data')).find((one) => /^shoal (recover|failover) /.test(one.command)),
  );
  const copy = await untilCopied(bed, index, 0);
  await tell(host, ...command.split(' ').slice(1), '--yes', '--detach');
  return copy;
}

/** Returns the rows that a copy of this time must have. */
export function rowsUpTo(rows: readonly Row[], takenAtMs: number): Row[] {
  const older = rows.filter(({ atMs }) => atMs < takenAtMs);
  expect(older.length).toBeGreaterThan(0);
  return older;
}

/**
 * Waits until a host has set data aside: that of a former primary, or a standby. Returns the name of that
 * volume.
 */
export const untilSetAside = (
  bed: Bed,
  index: number,
  kind: 'owner' | 'standby' = 'owner',
): Promise<string> =>
  until(`the ${kind}'s data is set aside`, HEAL_MS, async () => {
    const host = bed.host(index);
    const isMeant = ({ aside, copies }: VolumeInfo): boolean =>
      aside?.of === VOLUME && aside.kind === kind && copies[0]?.host === host.name;
    const name = (await volumesAt(host)).find(isMeant)?.name;
    if (name === undefined) return undefined;
    // The volume is listed before its files have been moved there.
    const { stdout: files } = await bed.exec(index, ['ls', '-A', folderOf(host, name)]);
    return files === '' ? undefined : name;
  });
