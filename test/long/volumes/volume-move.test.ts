// A database moves between real hosts with all its rows. Whatever breaks off, one whole copy stays in use.
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { type Database, databaseOn } from '../../hosts/database.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { PACK_MS, prepareRelease, startReleasedAgent } from '../upgrade/released.ts';

const ready = available();
/** Makes a move last long enough to be broken. */
const LIMIT = '30M';
const MORE = '"$(docker volume inspect -f "{{.Mountpoint}}" shop_data)/more"';

describe.skipIf(!ready.ok)('a database that moves between two hosts', () => {
  let bed: Bed;
  let db: Database;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-move', 2);
    db = databaseOn(bed);
  });

  afterAll(() => bed?.down());

  const move = (from: number, to: number, ...more: string[]) =>
    bed.exec(from, ['shoal', 'volume', 'move', 'shop_data', '--to', `h${to}`, ...more]);

  const runsOn = (index: number) =>
    until(`the database runs on h${index} alone`, scene.HEAL_MS, async () =>
      (await db.placeOf()) === index ? true : undefined,
    );

  async function arrivesOn(index: number): Promise<void> {
    const mirrors = `${bed.host(index).dir}/docker/volumes/shoal-mirrors`;
    const megabytes = async () =>
      Number.parseInt((await bed.exec(index, ['du', '-sm', mirrors])).stdout, 10) || 0;
    const before = await megabytes();
    await until('files arrive', scene.HEAL_MS, async () => (await megabytes()) > before + 10);
  }

  it('keeps every row when its host loses its power in the middle', async () => {
    await db.deploy(1, BUSYBOX_IMAGE, 1);
    const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const other = 3 - home;
    let count = await db.grows(home, 5);

    // Enough to copy that the power fails in the middle.
    ok(await bed.exec(home, ['sh', '-c', `dd if=/dev/urandom of=${MORE} bs=1M count=300`]));
    const broken = move(home, other, '--bwlimit', LIMIT);
    await arrivesOn(other);
    await bed.kill(home);
    expect((await broken).code).not.toBe(0);
    await bed.raise(home);
    await runsOn(home);
    count = await db.grows(home, (await db.grows(home, count)) + 5);

    await scene.untilAllAlive(bed);
    const again = await move(other, other);
    expect(again.code, again.stderr).toBe(0);
    await runsOn(other);
    await db.grows(other, count + 5);
  });

  /** Gives a command on one host, and sends it a signal while the files of the database are copied. */
  async function signalled(asked: number, home: number, line: string, signal: string): Promise<void> {
    const client = bed.exec(asked, [
      'sh',
      '-c',
      `echo $$ > /run/client.pid; exec shoal ${line} --bwlimit ${LIMIT}`,
    ]);
    await arrivesOn(3 - home);
    ok(await bed.exec(asked, ['sh', '-c', `kill -${signal} $(cat /run/client.pid)`]));
    expect(await client).toMatchObject({
      stdout: '',
      stderr: expect.stringMatching(
        signal === 'INT' ? /^copying .*\n.* keeps what has arrived .*\n$/ : /^copying .*\n$/,
      ),
    });
  }

  /** Waits for the end of the last operation of a host. */
  const lastOn = (index: number) =>
    until('the operation ends', 3 * scene.HEAL_MS, async () => {
      const last = (await scene.api(bed.host(index)).call('GET /operations', {})).data.at(-1);
      return last?.state === 'running' ? undefined : last;
    });

  it('moves and drains to the end when the client is killed, and stays at Ctrl-C', async () => {
    const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
    const other = 3 - home;
    let count = await db.grows(home, 5);
    const drain = (index: number): string => `host drain h${index} --with-data`;

    await signalled(other, home, drain(home), 'INT');
    expect(await lastOn(other)).toMatchObject({ state: 'cancelled' });
    await runsOn(home);
    count = await db.grows(home, (await db.grows(home, count)) + 5);
    expect(ok(await bed.shoal(other, 'hosts'))).not.toContain('drained');

    await signalled(other, home, `volume move shop_data --to h${other}`, 'KILL');
    expect(await lastOn(other)).toMatchObject({ title: `move shop_data to h${other}`, state: 'done' });
    await runsOn(other);
    count = await db.grows(other, count + 5);

    await signalled(other, other, drain(other), 'KILL');
    const { id } = await lastOn(other);
    const lines = scene
      .api(bed.host(other))
      .operation('GET /operations/:operation', { params: { operation: id } });
    expect(await Readable.from(lines).toArray()).toMatchObject([
      { operation: { state: 'done' } },
      ...['copying', 'stopping', 'sent'].map((word) => ({ message: expect.stringContaining(word) })),
      { message: `moved shop_data to h${home}, with shop_db` },
      { drained: { data: { availability: 'drain' } } },
      { result: { data: { converged: true } } },
    ]);
    await runsOn(home);
    await db.grows(home, count + 5);
  });

  it(
    'moves to and from a host of release 0.2, whose agent cannot be asked for that',
    async (test) => {
      const release = await prepareRelease();
      if (!release.ok) return test.skip(release.why);
      const home = await until('the database runs', scene.HEAL_MS, db.placeOf);
      const old = 3 - home;
      const count = await db.grows(home, 5);
      ok(await bed.exec(home, ['sh', '-c', `rm ${MORE}`]));
      ok(await bed.shoal(home, 'host', 'activate', `h${old}`));
      await bed.stopAgent(old);
      await startReleasedAgent(bed, old);
      await scene.untilAllAlive(bed);
      const down = { code: 0, stderr: expect.stringContaining('down for the whole copy') };
      expect(await move(home, old, '--bwlimit', '1M')).toMatchObject(down);
      await runsOn(old);
      await db.grows(old, count + 5);
      expect(await scene.cli(bed.host(old), 'host', 'drain', `h${old}`, '--with-data')).toMatchObject({
        code: 1,
        err: expect.stringContaining('too old for this command'),
      });
      expect((await move(home, home, '--bwlimit', '1M')).stderr).toContain('too old for a bandwidth limit');
      expect(await bed.shoal(home, 'host', 'drain', `h${old}`, '--with-data')).toMatchObject(down);
      await runsOn(home);
      await db.grows(home, count + 10);
    },
    PACK_MS,
  );
});
