// `shoal run` as a pipe on real hosts. Commands are typed on h1, and h2 has the oldest Docker.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { deploy, HEAL_MS, mesh, servicesAt, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const MAX_AGENT_MEGABYTES = 150;

const FILE = JSON.stringify({
  services: {
    db: {
      image: 'postgres:15',
      environment: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
      healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '1s', start_period: '2m' },
      deploy: { placement: { constraints: ['node.hostname==h2'] } },
    },
    box: { image: BUSYBOX_IMAGE, command: 'sleep 9999', init: true, tty: true },
  },
});

describe.skipIf(!available().ok)('shoal run', { timeout: 300_000 }, () => {
  let bed: Bed;

  const typed = (script: string) =>
    bed.exec(1, ['bash', '-eo', 'pipefail', '-c', script], { cwd: bed.host(1).dir, timeoutMs: 240_000 });
  const printed = async (script: string) => ok(await typed(script));
  const sql = (database: string, text: string) =>
    printed(`shoal exec db psql -U postgres -At -c "${text}" ${database}`);
  /** Leaves out the pages of Node itself, which all agents share. */
  const megabytesOf = (host: number): number =>
    Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${bed.agentPid(host)}/status`, 'utf8'))?.[1]) / 1024;

  beforeAll(async () => {
    bed = await mesh('run-pipe', 2, { apps: ['postgres'], oldDocker: [2] });
    await deploy(bed, 1, 'shop', FILE);
  }, 600_000);
  afterAll(() => bed?.down());

  it('refuses a second server on the files of a database, also by the command of its image', async () => {
    const store = { ...JSON.parse(FILE).services.db, volumes: ['data:/var/lib/postgresql/data'] };
    await deploy(bed, 1, 'bank', JSON.stringify({ services: { store }, volumes: { data: {} } }));
    for (const command of ['', 'postgres -p 5433'])
      expect(await typed(`timeout 60 shoal run bank_store -- ${command}`)).toMatchObject({ code: 1 });
    await printed('shoal run bank_store -- pg_isready -h store');
    await printed('shoal stack rm bank');
  });

  it('writes a dump on another host that restores through -i', async () => {
    const digest = 'select count(*), md5(string_agg(note, null order by id)) from orders';
    await sql(
      'postgres',
      'create table orders as select id, md5(id::text) note from generate_series(1, 50000) id',
    );
    await sql('postgres', 'create database copy');
    await printed('shoal run --rm db -- pg_dump -h db -U postgres -Fc > dump');
    await printed('shoal run -i db -- pg_restore -h db -U postgres -d copy < dump');
    expect(await sql('copy', digest)).toMatch(/^50000\|/);
    expect(await sql('copy', digest)).toBe(await sql('postgres', digest));
  });

  it('passes 100 MB each way, and the agents stay small while the readers wait', async () => {
    const sum = await printed('head -c 100000000 /dev/urandom | tee big | sha256sum');
    let most = 0;
    const watch = setInterval(() => {
      most = Math.max(most, megabytesOf(1), megabytesOf(2));
    }, 50);
    const back = await printed('shoal run -i --host h2 box cat < big | { sleep 10; sha256sum; }').finally(
      () => clearInterval(watch),
    );
    console.log(`measured: the larger agent had ${Math.round(most)} MB`);
    expect(back).toBe(sum);
    expect(most).toBeLessThan(MAX_AGENT_MEGABYTES);
  });

  // The command fills all buffers, and is gone before its reader goes on. It reports how many blocks it has
  // written.
  it.each(['h1', 'h2'])('keeps the end of the output on %s for a reader that is slow', async (host) => {
    const fill = 'while printf %4096s; do echo >>/blocks; done & sleep 5; kill -9 $!; wc -l </blocks >&2';
    const late =
      'dd bs=1 count=1 status=none; while [[ $(shoal services) = *-run-* ]]; do sleep 1; done; cat';
    const { code, stdout, stderr } = await typed(
      `shoal run --host ${host} box sh -c '${fill}' | { ${late}; } | wc -c`,
    );
    expect(code, stderr).toBe(0);
    expect(Number(stdout)).toBeGreaterThanOrEqual(Number(stderr) * 4096);
  });

  it('gives a command a terminal of the right size, and all keys', async () => {
    const inside = 'sleep 1; stty size; stty raw -echo; echo ready; head -c 2 | od -An -tx1; exit 5';
    const line = `stty rows 31 cols 97; shoal run -it --host h2 box sh -c '${inside}'`;
    const keys =
      "until grep -qs ready seen; do sleep 0.1; done; printf '\\020\\021'; until grep -qs '10 11' seen; do sleep 0.1; done";
    const { code, stdout } = await typed(`{ ${keys}; } | script -qefc "${line}" /dev/null | tee seen`);
    expect({ code, stdout }).toEqual({ code: 5, stdout: expect.stringMatching(/31 97\s+ready\s+10 11/) });
  });

  it('ends with a command that does not read all of its input', async () => {
    expect(await printed('{ yes || true; } | shoal run -i --host h2 box head -n 1')).toBe('y');
  });

  describe.each([1, 2])('when the agent of h%i is killed midway', (host) => {
    /** Runs `script` on h2, and restarts the agent once the script has printed a line. */
    async function interrupted(before: string, flags: string, script: string, after = async () => {}) {
      await printed('rm -f begun');
      const ran = typed(`${before} shoal run ${flags} db -- sh -c '${script}' > begun`);
      await until('the command runs', HEAL_MS, async () => (await typed('test -s begun')).code === 0);
      await bed.stopAgent(host, 'SIGKILL');
      await bed.startAgent(host);
      await untilAllAlive(bed);
      await after();
      const result = await ran;
      await until('nothing is left', HEAL_MS, async () => (await servicesAt(bed.host(1))).length === 2);
      return result;
    }
    const psql = 'psql -h db -U postgres -qc';
    const has = (table: string) =>
      sql('postgres', `select count(*) from pg_tables where tablename = '${table}'`);

    it('a command with -i is killed, and never sees its input end', async () => {
      const open = 'rm -f open; mkfifo open; exec 3<>open; echo half >&3; <open';
      const { code, stderr } = await interrupted(open, '-i', `cat; ${psql} "create table cut${host} ()"`);
      expect({ code, stderr }).toEqual({
        code: 1,
        stderr: expect.stringMatching(/not complete.*\n.*code 137\n$/),
      });
      expect(await has(`cut${host}`)).toBe('0');
    });

    it('a command without -i runs to its end, and `run` tells its exit code', async () => {
      const gate = `until ${psql} "table gate${host}" 2>&1; do sleep 1; done`;
      const script = `${gate}; seq 100000; ${psql} "create table done${host} ()"`;
      const { code, stderr } = await interrupted('</dev/null', '', script, async () => {
        await sql('postgres', `create table gate${host} ()`);
      });
      expect({ code, stderr }).toEqual({
        code: 1,
        stderr: expect.stringMatching(/not complete.*\n.*code 0\n$/),
      });
      expect(await has(`done${host}`)).toBe('1');
    });
  });
});
