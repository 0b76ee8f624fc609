// Users reach a private PostgreSQL on h2 with `shoal forward`, by way of h1: root by ssh, and the others by
// the agent's socket for users.
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { EventInfo } from '../../../protocol/base/contract/api.ts';
import { socketOfKey } from '../../cli/user-socket.ts';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { HEAL_MS, PLAIN_ENV, run } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { madeUpKey } from '../../unit/made-up-key.ts';
import { postgresFile } from '../data/postgres.ts';
import { clientsOf, PORT } from '../data/postgres-clients.ts';
import { withoutSshd } from '../upgrade/ssh-hosts.ts';
import { type Forward, forward, ON_H2, startShop } from './forwarding.ts';

const ROWS = 20_000;

function shopFile(): object {
  const file = JSON.parse(postgresFile({ service: { ports: [], deploy: ON_H2 } }));
  const idle = { image: BUSYBOX_IMAGE, command: ['sleep', '9999'], stop_grace_period: '1s' };
  file.services.sidecar = { ...idle, network_mode: 'service:db' };
  for (const mode of ['host', 'none']) file.services[mode] = { ...idle, network_mode: mode };
  return file;
}

describe.skipIf(!available().ok || withoutSshd !== undefined)('a private database and two hosts', () => {
  let bed: Bed;
  let laptop: Laptop;
  let admin: string[];
  let keys = 0;

  const shoal = async (line: string): Promise<string> => ok(await bed.shoal(1, ...line.split(' ')));

  /** Returns the flags that reach h1 with the key of a new user. */
  async function addUser(name: string, rights: string): Promise<string[]> {
    const key = madeUpKey(keys++);
    writeFileSync(join(laptop.dir, `${name}.pub`), key);
    await shoal(`user add ${name} ${laptop.dir}/${name}.pub ${rights}`);
    return ['--socket', await socketOfKey(bed.host(1).dir, key)];
  }

  async function open(agent: string[], target = 'shop_db', port = PORT): Promise<Forward> {
    const opened = await forward(laptop, agent, target, port);
    onTestFinished(async () => void (await opened.stop()));
    return opened;
  }

  async function client({ port }: Forward, program: string, ...args: string[]): Promise<string> {
    const login = ['-h', '127.0.0.1', '-p', String(port), '-U', 'postgres'];
    const argv = [...(await clientsOf(bed)), program, ...login, ...args];
    return ok(await run(argv, { env: { ...PLAIN_ENV }, timeoutMs: HEAL_MS }));
  }
  const sql = async (way: Forward, query: string) => (await client(way, 'psql', '-qAtc', query)).trim();
  const dumpedRows = async (way: Forward) => (await client(way, 'pg_dump')).match(/^order \d+$/gm)?.length;

  beforeAll(async () => {
    bed = await raiseBed({ name: `e2e-forward-${process.pid}`, hosts: 2, apps: ['postgres'] });
    await prepareImages(bed);
    laptop = await startShop(bed, shopFile());
    admin = ['-H', `ssh://root@${bed.host(1).address}`];
  });

  afterAll(() => bed?.down());

  it("reach a sidecar's network, but no closed port, nor the networks host and none", async () => {
    expect(await sql(await open(admin, 'shop_sidecar'), 'select 1')).toBe('1');
    const closed = await open(admin, 'shop_db', PORT + 1);
    await expect(text(connect(closed.port, '127.0.0.1'))).rejects.toMatchObject({ code: 'ECONNRESET' });
    for (const mode of ['host', 'none'])
      await expect(open(admin, `shop_${mode}`)).rejects.toThrow(`network ${mode}`);
  });

  it("serve a deployer's psql and pg_dump, also after an update, until the rights are gone", async () => {
    const dev = await addUser('dev', '--role deploy --stack shop');
    const way = await open(dev);
    const bySsh = await open(admin);
    await sql(way, `create table orders as select 'order ' || generate_series(1, ${ROWS})`);
    expect(await dumpedRows(way)).toBe(ROWS);

    const [before] = await running(bed, 'shop_db');
    expect(before?.host).toBe(2);
    await shoal('update shop_db --env RELEASE=2 --timeout 3m');
    expect(await running(bed, 'shop_db')).toMatchObject([{ id: expect.not.stringMatching(before!.id) }]);
    expect(await sql(way, 'select count(*) from orders')).toBe(String(ROWS));
    expect(await dumpedRows(bySsh)).toBe(ROWS);

    const lines = (await shoal('events --user dev --json')).trim();
    const events: EventInfo[] = lines.split('\n').map((line) => JSON.parse(line));
    expect(events).toContainEqual(expect.objectContaining({ kind: 'task.forwarded', task: 'shop_db.1' }));

    await shoal(`user add dev ${laptop.dir}/dev.pub --role read --stack shop`);
    await expect(sql(way, 'select 1')).rejects.toThrow();
    expect(await way.stop()).toBe(0);
  });

  it.each([
    ['reader', '--role read --stack shop'],
    ['banker', '--role deploy --stack bank'],
  ])('refuse the key of a %s', async (name, rights) => {
    await expect(open(await addUser(name, rights))).rejects.toMatchObject({ code: 'NOT_ALLOWED' });
  });

  it('carry more connections than one ssh login has channels', async () => {
    const way = await open(admin);
    await sql(way, 'create sequence arrived');
    const untilAll = `do $$ begin perform nextval('arrived');
      while (select last_value from arrived) < 12 loop perform pg_sleep(0.5); end loop; end $$`;
    await Promise.all(Array.from({ length: 12 }, () => sql(way, untilAll)));
    expect(await sql(way, 'select last_value from arrived')).toBe('12');
  });
});
