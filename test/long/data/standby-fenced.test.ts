// Three hosts with `failover: fenced`, and writers on both sides of a partition (rules F8, F10).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { api, HEAL_MS, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { eventsAt, problemsAt, volumeAt, volumesAt } from './answers.ts';
import { type Load, postgresOn, type Row } from './postgres.ts';
import { startLoad } from './postgres-clients.ts';
import { standbyFile, untilCopied, untilSetAside, VOLUME } from './standby.ts';

const WAIT = { timeout: HEAL_MS, interval: 500 };

describe.skipIf(!available().ok)('PostgreSQL with failover: fenced', () => {
  let bed: Bed;
  const loads: Load[] = [];
  /** the former primary of the partition, its set-aside volume, and the rows that it has acknowledged */
  let former: { host: number; aside: string; rows: Row[] };
  const pg = () => postgresOn(bed);
  const without = (index: number): number[] => [1, 2, 3].filter((one) => one !== index);
  const stateOn = async (index: number): Promise<string> =>
    ok(await bed.docker(index, 'ps', '--filter', 'name=pg_db', '--format', '{{.State}} {{.ID}}'));

  /** Starts clients that reach only these hosts. */
  function loadOn(hosts: number[]): Load {
    const status = () => bed.status().filter(({ host }) => hosts.includes(host.index));
    loads.push(startLoad({ name: bed.name, status }, 5));
    return loads.at(-1)!;
  }

  /** Waits until the primary has promised to freeze, and returns it. */
  async function untilFenced(): Promise<number> {
    const primary = await pg().place();
    const { standbyHost } = await untilCopied(bed, primary, Date.now());
    // Until then `whatif` names the command for a failover by hand.
    const isAutomatic = async (): Promise<boolean> => {
      const { data } = await api(bed.host(primary)).call('POST /whatif', { body: { lose: [`h${primary}`] } });
      const why = data.cases[0]?.tasks[0]?.why ?? '';
      return why.includes(`h${standbyHost}`) && why.includes('failover would happen');
    };
    await expect.poll(isAutomatic, WAIT).toBe(true);
    return primary;
  }

  beforeAll(async () => {
    bed = await mesh('long-fenced', 3, { apps: ['postgres'] });
    await pg().deploy(standbyFile({ failover: 'fenced', after: '10s', every: '2s' }));
  });

  afterAll(async () => {
    await Promise.all(loads.map((load) => load.stop()));
    await bed?.down();
  });

  it('freezes a lone survivor through a restart of its agent, until it is chosen', async () => {
    const primary = await untilFenced();
    const [before, load] = [await stateOn(primary), loadOn([primary])];
    await load.more();
    for (const index of without(primary)) await bed.kill(index);
    await expect.poll(() => stateOn(primary), WAIT).toBe(before.replace('running', 'paused'));
    await bed.stopAgent(primary, 'SIGKILL');
    await bed.startAgent(primary);
    await expect.poll(() => problemsAt(bed.host(primary), 'frozen'), WAIT).toHaveLength(1);
    expect(await stateOn(primary)).toBe(before.replace('running', 'paused'));
    await tell(bed.host(primary), 'failover', 'pg', '--force', '--yes');
    await load.more().finally(load.stop);
    expect(await stateOn(primary)).toBe(before);
    await pg().check(load.rows);
    for (const index of without(primary)) await bed.raise(index);
    await untilAllAlive(bed);
    expect(await eventsAt(bed.host(primary), 'task.failed')).toEqual([]);
  });

  it('has never two writers in a partition, and all missing rows lie between the standby and the set-aside data', async () => {
    const primary = await untilFenced();
    const [near, far] = [loadOn([primary]), loadOn(without(primary))];
    await Promise.all([near.more(), far.more()]);
    const { takenAtMs } = await untilCopied(bed, primary, Date.now());
    await bed.partition([[primary], without(primary)]);
    await until('the standby runs', HEAL_MS, async () =>
      (await running(bed, pg().service)).some(({ host }) => host !== primary),
    );
    const earlier = far.rows.length;
    await far.more();
    // Its clients keep their connections, so the former primary would acknowledge a row if it were thawed.
    await bed.healAll();
    const aside = await untilSetAside(bed, primary);
    await Promise.all([near.stop(), far.stop()]);
    const stored = new Set((await pg().sql('select id from ledger')).split('\n').map(Number));
    const missing = [...near.rows, ...far.rows].filter(({ id }) => !stored.has(id));
    expect(missing.length).toBeGreaterThan(0);
    expect(Math.max(...missing.map(({ atMs }) => atMs))).toBeLessThan(far.rows[earlier]!.atMs);
    const observer = bed.host(without(primary)[0]!);
    await expect.poll(() => problemsAt(observer, 'set-aside'), WAIT).toHaveLength(1);
    const writtenAtMs = Date.parse((await volumeAt(observer, aside))?.aside?.at ?? '');
    // The alert rounds this time up to a whole second.
    const isInSpan = ({ atMs }: Row): boolean => atMs >= takenAtMs && atMs < writtenAtMs + 1_000;
    expect(missing.filter((row) => !isInSpan(row))).toEqual([]);
    former = { host: primary, aside, rows: missing };
  });

  it("keeps the former data through Docker's prune, and goes back to it by one command", async () => {
    const { host, aside, rows } = former;
    ok(await bed.docker(host, 'system', 'prune', '--all', '--force', '--volumes'));
    const listed = await bed.exec(1, ['sh', '-c', 'shoal volume backup "$0" | tar -t', aside]);
    expect(ok(listed)).toContain('PG_VERSION');
    expect((await volumeAt(bed.host(1), aside))?.aside).toMatchObject({ of: VOLUME, kind: 'owner' });
    // No registry is in reach, so the image comes from another host once this one is chosen as the standby
    // host.
    const third = 6 - host - (await pg().place());
    await tell(bed.host(1), 'host', 'drain', `h${third}`);
    await expect
      .poll(async () => (await bed.docker(host, 'images', '-q', 'postgres:15')).stdout, WAIT)
      .not.toBe('');
    await tell(bed.host(1), 'volume', 'revert', aside, '--yes');
    await expect.poll(() => pg().place(), WAIT).toBe(host);
    await pg().check(rows);
    await until('the present data is set aside', HEAL_MS, async () =>
      (await volumesAt(bed.host(1))).find((one) => one.aside?.kind === 'owner' && one.name !== aside),
    );
    expect(await problemsAt(bed.host(1), 'set-aside')).toEqual([]);
  });
});
