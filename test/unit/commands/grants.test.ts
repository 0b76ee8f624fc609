/** Grants, a new key, and a deployer's own checkout, on a virtual mesh (rules A10, A11). */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { on, shoal } from '../../cli/run.ts';
import { socketOfKey } from '../../cli/user-socket.ts';
import { madeUpKey } from '../made-up-key.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

const DONE = /^exit 0/;
const IDLE = { image: 'x', command: 'sleep 999', deploy: { replicas: 0 } };

let host: VirtualHost;
let socketOfCi: string;

async function typed(socket: string, line: string, cwd = host.dir): Promise<string> {
  const { code, out, err } = await shoal(line.split(' '), { socket, cwd });
  return `exit ${code}: ${out}${err}`;
}
const admin = (line: string, cwd?: string) => typed(host.socket, line, cwd);
const ci = (line: string, cwd?: string) => typed(socketOfCi, line, cwd);
const answer = async (...args: string[]) => JSON.parse((await on(host, ...args, '--json')).out).data;

/** Writes a project whose services `db` and `dump` only an admin may change. */
function checkout(name: string, umask: number, { data = './pgdata', text = 'one', more = {} } = {}): string {
  const folder = join(host.dir, name);
  mkdirSync(join(folder, 'init'), { recursive: true });
  for (const file of ['db.conf', 'init/a.sql']) {
    writeFileSync(join(folder, file), text);
    chmodSync(join(folder, file), 0o666 & ~umask);
  }
  const services = {
    db: { ...IDLE, volumes: [`${data}:/data:z`, './db.conf:/db.conf:ro', './init:/init:ro'], ...more },
    dump: { ...IDLE, volumes: [`${data}:/data:ro`] },
    web: { ...IDLE, environment: { RELEASE: name } },
  };
  writeFileSync(join(folder, 'compose.yml'), JSON.stringify({ services }));
  return folder;
}

beforeAll(async () => {
  host = await startMesh();
  for (const number of [0, 1]) writeFileSync(join(host.dir, `${number}.pub`), madeUpKey(number));
  await admin(
    'user add ci 0.pub --role deploy --stack shop --stack pr-* --domain *.preview.test --expires 13d',
  );
  socketOfCi = await socketOfKey(host.dir, madeUpKey(0));
}, 200_000);

afterAll(endMesh);

it("another folder or umask is no change to an admin's service, and a real change is named", async () => {
  expect(await admin('deploy -d shop', checkout('admin', 0o022))).toMatch(DONE);
  const stored = async (name: string) => JSON.stringify((await answer('inspect', name)).object.spec);
  const before = [await stored('shop_db'), await stored('shop_dump')];
  for (const umask of [0o002, 0o077]) {
    expect(await ci('deploy -d shop', checkout(`ci-${umask}`, umask))).toMatch(DONE);
    expect(await stored('shop_web')).toContain(`RELEASE=ci-${umask}`);
    expect([await stored('shop_db'), await stored('shop_dump')]).toEqual(before);
  }
  const edited = (changes: object) => ci('deploy -d shop', checkout('edited', 0o002, changes));
  expect(await edited({ text: 'two' })).toContain('may not change shop_db (config shop_db.conf, shop_init)');
  expect(await edited({ more: { environment: { A: 'b' } } })).toContain('shop_db (environment A)');
  for (const data of ['./other', join(host.dir, 'elsewhere/pgdata')])
    expect(await edited({ data })).toContain('may not give shop_db the bind mount');
});

it("an edit of an admin's path is refused, also if the stored path ends like the new one", async () => {
  expect(await admin('deploy -d pr-old', checkout('first', 0o022, { data: './old/data' }))).toMatch(DONE);
  const withPath = (data: string) => ci('deploy -d pr-old', checkout('second', 0o022, { data }));
  for (const data of ['./old/data', './old/../old/data/']) expect(await withPath(data)).toMatch(DONE);
  for (const data of ['./data', '.', './first/old/data'])
    expect(await withPath(data), data).toContain('may not give pr-old_db the bind mount');
});

it('the advised command grants what a file needs, and no restore undoes its revocation', async () => {
  await admin('secret set mail_key 0.pub');
  const web = { ...IDLE, secrets: ['mail_key'], ports: ['127.0.0.1:18086:80'] };
  const file = { services: { web }, secrets: { mail_key: { external: true } } };
  writeFileSync(join(host.dir, 'compose.yml'), JSON.stringify(file));
  const [, advised = ''] = /`shoal (stack grant .*?)`/.exec(await ci('deploy -d pr-1')) ?? [];
  expect(await ci(advised)).toContain('this command needs the role admin');
  expect(await admin(advised)).toContain('granted the port 127.0.0.1:18086, the secret mail_key to pr-1');
  expect(await admin('backup mesh.json')).toMatch(DONE);
  expect(await admin(advised.replace('grant', 'revoke'))).toMatch(DONE);
  expect(await ci('stack grants pr-1')).toContain('no grants');
  for (const flags of ['', ' --overwrite']) {
    await admin(`restore mesh.json${flags}`);
    expect(await ci('stack grants pr-1')).toContain('no grants');
  }
  await admin(advised);
  await admin('restore mesh.json --overwrite');
  expect(await ci('deploy -d pr-1')).toMatch(DONE);
  expect(await ci('stack grants pr-1')).toMatch(/pr-1 +secret +mail_key +pr-1_web/);
});

it('a key and its date change without the rights, which ends the risk', async () => {
  const user = async () => (await answer('user', 'ls')).users[0];
  const { fingerprints: _, ...before } = await user();
  expect(await admin('user update ci --key 1.pub')).toMatch(DONE);
  expect(await user()).toMatchObject(before);
  expect(await ci('ps')).toContain('belongs to no user');
  expect(await admin('status --json')).toContain('shoal user update ci --expires 180d');
  expect(await admin('user update ci --expires 15d')).toMatch(DONE);
  expect(await admin('status --json')).not.toContain('key-expires');
  expect(await admin('user update ci --expires never')).toMatch(DONE);
  expect(await user()).toMatchObject({ ...before, expiresAt: null });
});
