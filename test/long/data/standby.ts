// PostgreSQL with a standby copy on the hosts of a bed: its file, the time of its copy, and the takeover.
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { VolumeInfo } from '../../../protocol/contract/api.ts';
import { type Bed, type Host, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { api, HEAL_MS, tasksAt } from '../../hosts/scenario.ts';
import { type Load, postgresFile, type Row } from './postgres.ts';

export const VOLUME = 'pg_data';
const EVERY_MS = 1_000;

/** Small log files make a small database with frequent checkpoints, which a copy without a freeze would not survive. */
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

export const volumesAt = async (host: Host): Promise<VolumeInfo[]> =>
  (await api(host).call('GET /volumes', {})).data;

/** Waits until this host is told of a standby that was taken after `sinceMs`. Returns its host's index and its time. */
export function untilCopied(
  bed: Bed,
  index: number,
  sinceMs: number,
): Promise<{ keeper: number; takenAtMs: number }> {
  let seen: VolumeInfo['standby'];
  return until('a new standby', HEAL_MS, async () => {
    seen = (await volumesAt(bed.host(index))).find(({ name }) => name === VOLUME)?.standby;
    const copy = seen?.copies.find(({ takenAt }) => Date.parse(takenAt ?? '') > sinceMs);
    return copy && { keeper: Number(copy.host.slice(1)), takenAtMs: Date.parse(copy.takenAt ?? '') };
  }).catch((cause) => {
    throw new Error(`no new standby: ${JSON.stringify(seen)}`, { cause });
  });
}

/** Waits for a standby with new rows, and then for a random part of two intervals. Returns the index of the standby's host. */
export async function untilRandomMoment(bed: Bed, owner: number, load: Load): Promise<number> {
  await load.more();
  const { keeper } = await untilCopied(bed, owner, Date.now());
  await sleep(Math.random() * 2 * EVERY_MS);
  return keeper;
}

/** Runs the command that `ps` names on this host. Returns the index of the new owner, and the stated time of its standby. */
export async function takeOver(bed: Bed, index: number): Promise<{ keeper: number; takenAtMs: number }> {
  const host = bed.host(index);
  let said = '';
  const [, command = ''] = await until('ps names the takeover', HEAL_MS, async () => {
    said = (await tasksAt(host)).map(({ message }) => message).join('; ');
    return /`shoal (volume use .*?)` takes over .* gives up at most the last \d+ s/.exec(said);
  }).catch((cause) => {
    throw new Error(`ps names no takeover: ${said}`, { cause });
  });
  const { takenAtMs } = await untilCopied(bed, index, 0);
  await tell(host, ...command.split(' '));
  return { keeper: Number(command.at(-1)), takenAtMs };
}

/** Returns the rows that a copy of this time must have. */
export function rowsUpTo(rows: readonly Row[], takenAtMs: number): Row[] {
  const older = rows.filter(({ atMs }) => atMs < takenAtMs);
  expect(older.length).toBeGreaterThan(0);
  return older;
}

/** Waits until the former owner has set its data aside. Returns the name of that volume. */
export const untilSetAside = (bed: Bed, former: number): Promise<string> =>
  until('the former data is set aside', HEAL_MS, async () => {
    const { name: host } = bed.host(former);
    const volumes = await volumesAt(bed.host(former));
    return volumes.find(({ name, copies }) => name.startsWith(`${VOLUME}-aside-`) && copies[0]?.host === host)
      ?.name;
  });
