// Clients of the PostgreSQL of a bed. They run on the machine, so they outlive every host and no freeze holds
// them.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Hosts } from '../../hosts/bed.ts';
import { HEAL_MS, must, PLAIN_ENV, until } from '../../hosts/run.ts';
import { bedDir } from '../../hosts/state.ts';

export const IMAGE = 'postgres:15';
export const PORT = 5432;
const ROW_EVERY_MS = 20;
const RECONNECT_MS = 100;
const PGBENCH = ['pgbench', '--no-vacuum', '--client=4'];

/** A row of the table `ledger`. `atMs`: when its commit was acknowledged, in Unix ms. */
export interface Row {
  id: number;
  atMs: number;
}

/** pgbench, and one client that writes numbered rows. Both reconnect until they are stopped. */
export interface Load {
  /** the acknowledged rows so far */
  rows: Row[];
  /** Waits for further acknowledged rows. */
  more(count?: number): Promise<void>;
  /** The longest time between two acknowledged rows, of which the second came after `sinceMs`. */
  longestGapMs(sinceMs: number): number;
  stop(): Promise<void>;
}

let lastId = 0;

/**
 * Unpacks the image for its client programs, so the machine needs no PostgreSQL. Returns the start of a
 * command that runs one.
 */
export async function clientsOf(bed: Pick<Hosts, 'name' | 'status'>): Promise<string[]> {
  const root = join(bedDir(bed.name), 'postgres-clients');
  const script = `id=$(docker create ${IMAGE}); mkdir -p "$0.new"
    docker export $id | tar -x -C "$0.new" --exclude usr/share; docker rm --volumes $id; mv "$0.new" "$0"`;
  const env = { DOCKER_HOST: `unix://${hostsWithPower(bed)[0]?.dockerSocket}` };
  if (!existsSync(root)) await must(['sh', '-ec', script, root], { env, timeoutMs: 900_000 });
  return ['chroot', root];
}

const hostsWithPower = (bed: Pick<Hosts, 'status'>) =>
  bed.status().flatMap(({ on, host }) => (on ? host : []));

/**
 * The published port of any host. A host that loses its power closes no connection, so the timeouts are
 * short.
 */
function addressOf(bed: Pick<Hosts, 'status'>): string {
  const hosts = hostsWithPower(bed).map(({ address }) => address);
  const timeouts = 'connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1';
  return `host=${hosts.join(',')} port=${PORT} user=postgres dbname=postgres sslmode=disable gssencmode=disable ${timeouts}`;
}

export async function measureTps(bed: Hosts, seconds: number): Promise<number> {
  const said = await must([...(await clientsOf(bed)), ...PGBENCH, `--time=${seconds}`, addressOf(bed)]);
  return Number(/^tps = ([\d.]+)/m.exec(said)?.[1]);
}

export function startLoad(bed: Pick<Hosts, 'name' | 'status'>, rate: number): Load {
  const rows: Row[] = [];
  const stopped = new AbortController();
  const clients = clientsOf(bed);
  let complaint = '';

  async function keep(argv: string[], use?: (child: ChildProcessWithoutNullStreams) => void): Promise<void> {
    const [command = '', ...args] = [...(await clients), ...argv];
    while (!stopped.signal.aborted && existsSync(bedDir(bed.name))) {
      const child = spawn(command, [...args, addressOf(bed)], { env: PLAIN_ENV });
      const kill = (): void => void child.kill('SIGKILL');
      stopped.signal.addEventListener('abort', kill);
      child.stdin.on('error', () => undefined);
      child.stderr.on('data', (text) => {
        complaint = `${text}`;
      });
      use?.(child);
      child.stdout.resume();
      await once(child, 'close');
      stopped.signal.removeEventListener('abort', kill);
      await sleep(use ? RECONNECT_MS : 10 * RECONNECT_MS);
    }
  }

  /** psql prints the id once the commit is acknowledged. */
  function writeRows({ stdin, stdout }: ChildProcessWithoutNullStreams): void {
    const next = (): void => void stdin.write(`insert into ledger values (${++lastId}) returning id;\n`);
    createInterface(stdout).on('line', (id) => {
      rows.push({ id: Number(id), atMs: Date.now() });
      setTimeout(next, ROW_EVERY_MS);
    });
    next();
  }

  const ended = Promise.all([
    keep([...PGBENCH, '--time=86400', ...(rate > 0 ? [`--rate=${rate}`] : [])]),
    keep(['psql', '-qAt', '--set=ON_ERROR_STOP=1'], writeRows),
  ]);
  return {
    rows,
    async more(count = 5) {
      const wanted = rows.length + count;
      await until('rows are acknowledged', HEAL_MS, () => rows.length >= wanted).catch((cause) => {
        throw new Error(`the database acknowledges no rows: ${complaint}`, { cause });
      });
    },
    longestGapMs: (sinceMs) =>
      rows.reduce(
        (most, { atMs }, at) => (atMs > sinceMs ? Math.max(most, atMs - (rows[at - 1]?.atMs ?? atMs)) : most),
        0,
      ),
    async stop() {
      stopped.abort();
      await ended;
    },
  };
}
