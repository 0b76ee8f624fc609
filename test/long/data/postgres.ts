// A real PostgreSQL on the hosts of a bed, and checks that its data is whole. The bed needs
// `apps: ['postgres']`.

import { type Hosts, ok, until } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { run } from '../../hosts/run.ts';
import { deploy, HEAL_MS } from '../../hosts/scenario.ts';
import { IMAGE, type Load, measureTps, PORT, type Row, startLoad } from './postgres-clients.ts';

export type { Load, Row } from './postgres-clients.ts';

/** Prints `t` if no transaction of pgbench is torn: each adds the same amount to these four tables. */
export const SUMS_AGREE = `select count(distinct total) = 1 from (
  select sum(abalance) from pgbench_accounts union all select sum(tbalance) from pgbench_tellers
  union all select sum(bbalance) from pgbench_branches
  union all select coalesce(sum(delta), 0) from pgbench_history) sums (total)`;

/** Filling or reading 10 GB takes minutes. */
const LARGE_MS = 1_500_000;

/** The first server of a new database listens only on its socket file, so clients use TCP. */
const LOGIN = ['-h', '127.0.0.1', '-U', 'postgres'];

/**
 * A compose file with the service `db` and its volume `data`. The arguments add keys to the volume, the
 * service and the file.
 */
export function postgresFile({
  volume = {},
  service = {},
  top = {},
}: Partial<Record<'volume' | 'service' | 'top', object>> = {}): string {
  const db = {
    image: IMAGE,
    environment: { POSTGRES_HOST_AUTH_METHOD: 'trust', POSTGRES_INITDB_ARGS: '--data-checksums' },
    healthcheck: { test: ['CMD', 'pg_isready', ...LOGIN], interval: '1s', start_period: '3m', retries: 60 },
    ports: [{ target: PORT, published: PORT, mode: 'ingress' }],
    stop_grace_period: '1m',
    volumes: ['data:/var/lib/postgresql/data'],
    ...service,
  };
  return JSON.stringify({ services: { db }, volumes: { data: volume }, ...top });
}

export interface Postgres {
  volume: string;
  service: string;
  /**
   * Deploys the stack and fills pgbench's tables, with 15 MB for each step of `scale`. Returns the host's
   * index.
   */
  deploy(file?: string, scale?: number): Promise<number>;
  /** Only fills the tables, of a stack that runs. */
  prepare(scale?: number): Promise<void>;
  /** Waits until exactly one host with power runs the database and it answers. Returns that host's index. */
  place(): Promise<number>;
  sql(text: string): Promise<string>;
  /** Starts clients. `rate`: transactions of pgbench a second; 0: as many as it can. */
  load(options?: { rate?: number }): Load;
  /** Runs pgbench at full speed, and returns its transactions a second. */
  tps(seconds: number): Promise<number>;
  /** Throws unless pgbench's sums agree, all pages pass their checksums, and each of these rows is there. */
  check(rows?: readonly Row[]): Promise<void>;
}

export function postgresOn(bed: Hosts, stack = 'pg'): Postgres {
  const service = `${stack}_db`;
  /** Docker starts no command while a standby copy pauses the container. */
  const exec = ({ host, id }: Container, program: string, ...args: string[]) =>
    until(`${service} is not paused`, LARGE_MS, async () => {
      const docker = ['docker', '--host', `unix://${bed.host(host).dockerSocket}`];
      const result = await run([...docker, 'exec', id, program, ...LOGIN, ...args], { timeoutMs: LARGE_MS });
      return /exec in a paused container|is paused/.test(result.stderr + result.stdout) ? undefined : result;
    });
  const find = (): Promise<Container> =>
    until(`${service} answers on one host`, HEAL_MS, async () => {
      const [only, ...others] = await running(bed, service);
      return only && others.length === 0 && (await exec(only, 'pg_isready')).code === 0 ? only : undefined;
    });
  const must = async (program: string, ...args: string[]): Promise<string> =>
    ok(await exec(await find(), program, ...args), program);
  const sql = (text: string): Promise<string> => must('psql', '-qAt', '-c', text);
  const place = async (): Promise<number> => (await find()).host;
  const prepare = async (scale = 1): Promise<void> => {
    await must('pgbench', '--initialize', '--init-steps=dtgvp', `--scale=${scale}`, 'postgres');
    await sql('create table ledger (id bigint primary key)');
  };
  return {
    prepare,
    volume: `${stack}_data`,
    service,
    place,
    sql,
    async deploy(file = postgresFile(), scale = 1) {
      await deploy(bed, 1, stack, file, '--timeout', '3m');
      await prepare(scale);
      return place();
    },
    load: ({ rate = 50 } = {}) => startLoad(bed, rate),
    tps: (seconds) => measureTps(bed, seconds),
    async check(rows = []) {
      if ((await sql(SUMS_AGREE)) !== 't') throw new Error(`the sums of pgbench differ in ${service}`);
      // A base backup reads every page and fails at a wrong checksum.
      await must('pg_basebackup', '--target=blackhole', '--wal-method=none', '--checkpoint=fast');
      const stored = new Set((await sql('select id from ledger')).split('\n').map(Number));
      const lost = rows.filter(({ id }) => !stored.has(id));
      if (lost.length > 0)
        throw new Error(
          `${service} lacks ${lost.length} of ${rows.length} acknowledged rows, first ${JSON.stringify(lost[0])}`,
        );
    },
  };
}
