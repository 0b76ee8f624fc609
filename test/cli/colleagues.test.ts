/**
 * Over ssh, `./data` means the folder that the stack already has, from whichever checkout it is deployed
 * (rule D6).
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { hash32 } from '../../protocol/base/random.ts';
import { createHost, endAll, type Host, LAUNCHER, on, startAgent } from './hosts.ts';
import { shoal } from './run.ts';
import { type Sshd, startSshd, withoutSshd } from './sshd.ts';

type Project = Record<string, { image: string; volumes: (string | object)[] }>;

const PATHS = ['./data', './var/db', './shop data/', '../shared', './a/../files'];
const seeds = Array.from({ length: Number(process.env['SEEDS'] ?? 3) }, (_, at) => at + 1);
const DONE = /^exit 0/;

describe.skipIf(withoutSshd)('a project with relative bind mounts, over ssh', () => {
  let host: Host;
  let sshd: Sshd;

  /** Writes the project into a person's checkout, and returns that folder. Its name is that of the stack. */
  function checkOut(person: string, stack: string, project: Project, more = {}): string {
    const folder = join(host.dir, `${stack}-${person}`, stack);
    const idle = { command: ['sleep', '1000'], stop_grace_period: '1s' };
    const services = Object.entries(project).map(([name, service]) => [name, { ...idle, ...service }]);
    mkdirSync(folder, { recursive: true });
    writeFileSync(
      join(folder, 'compose.yaml'),
      JSON.stringify({ services: Object.fromEntries(services), ...more }),
    );
    return folder;
  }

  async function run(cwd: string, line: string): Promise<string> {
    const env = { ...sshd.env, SHOAL_HOST: sshd.address };
    const { code, out, err } = await shoal(line.split(' '), { cwd, env });
    return `exit ${code}: ${out}${err}`;
  }

  const specNamed = async (service: string) =>
    (await createClient(host.socket).call('GET /services/:service', { params: { service } })).data.spec;

  async function sourcesIn(service: string): Promise<string[]> {
    const { Mounts } = (await specNamed(service)).TaskTemplate.ContainerSpec;
    return (Mounts as { Source: string }[]).map(({ Source }) => Source).sort();
  }

  const db = { image: 'postgres:16', volumes: ['./data:/data'] };

  beforeAll(async () => {
    host = await createHost('h1');
    await startAgent(host);
    await on(host, 'init');
    sshd = await startSshd({ PATH: `${dirname(LAUNCHER)}:/usr/bin:/bin`, SHOAL_SOCKET: host.socket });
  });

  afterAll(() => Promise.all([sshd?.close(), endAll()]));

  it.each(seeds)('all checkouts use the first folder, and no other project does: seed %i', async (seed) => {
    const draw = (what: string, bound: number): number => hash32(`${seed} ${what}`) % bound;
    const stack = `law${seed}`;
    const pathAt = (at: number): string => PATHS[(seed + at) % PATHS.length]!;
    const project: Project = { s0: { image: 'db:1', volumes: [`${pathAt(0)}:/m0`] } };
    const first = checkOut('ann', stack, project);
    expect(await run(first, 'deploy --detach')).toMatch(DONE);
    for (let step = 1; step <= 3; step++) {
      const edit = (['tag', 'mount', 'service', 'reader'] as const)[draw(`edit ${step}`, 4)];
      const { image, volumes } = project['s0']!;
      const added = `${pathAt(step)}:/m${step}`;
      if (edit === 'tag') project['s0'] = { image: `db:${step}`, volumes };
      if (edit === 'mount') project['s0'] = { image, volumes: [...volumes, added] };
      if (edit === 'service') project[`s${step}`] = { image: 'cache', volumes: [added] };
      if (edit === 'reader') project[`s${step}`] = { image: 'web', volumes: [`${pathAt(0)}:/m:ro`] };
      const person = ['bob', 'ci/deep', 'ann'][draw(`person ${step}`, step === 1 ? 2 : 3)]!;
      expect(await run(checkOut(person, stack, project), 'deploy --detach')).toMatch(DONE);
    }
    const names = Object.keys(project).map((name) => `${stack}_${name}`);
    const held = await Promise.all(names.map(specNamed));
    expect(await run(checkOut('ann', stack, project), 'deploy --detach')).toMatch(DONE);
    expect(await Promise.all(names.map(specNamed))).toEqual(held);

    const other = { ...project, s0: { ...project['s0']!, image: 'other' } };
    const refused = await run(checkOut('eve', stack, other), 'deploy --detach');
    expect(refused).toMatch(/^exit 1/);
    expect(refused).toContain(resolve(first, pathAt(0)));
    for (const [name, { volumes }] of Object.entries(project))
      expect(await sourcesIn(`${stack}_${name}`)).toEqual(
        volumes.map((mount) => resolve(first, String(mount).split(':')[0]!)).sort(),
      );
  });

  it("prints the server's path, which the commands for volumes find too", async () => {
    const [ann, bob] = [checkOut('ann', 'shop', { db }), checkOut('bob', 'shop', { db })];
    const line = `./data is ${ann}/data on the server`;
    expect(await run(ann, 'deploy')).toContain(line);
    expect(await run(ann, 'deploy')).not.toContain(line);
    expect(await run(bob, 'compose up -d')).toContain(line);
    expect(await run(bob, 'compose run --rm --no-deps db true')).toContain(line);
    for (const folder of [ann, bob])
      expect(await run(folder, 'volume inspect ./data')).toContain(`${ann}/data`);
    expect(await run(bob, 'volume move ./data --to h1')).toContain(`${ann}/data`);
    expect((await on(host, 'stack', 'config', 'shop')).out).toContain(`${ann}/data:/data`);
    expect((await shoal(['deploy'], { cwd: bob, socket: host.socket })).code).toBe(1);
  });

  it('starts no checkout empty beside the data of the project, unless it writes its path in full', async () => {
    const [ann, bob] = [checkOut('ann', 'wiki', { db }), checkOut('bob', 'wiki', { db })];
    const refusal = new RegExp(`^exit 1.*would start empty.*${ann}/data`, 's');
    expect(await run(ann, 'deploy')).toMatch(DONE);
    const otherTarget = checkOut('cid', 'wiki', { db: { ...db, volumes: ['./data:/other'] } });
    expect(await run(otherTarget, 'deploy')).toMatch(refusal);
    expect(await run(bob, 'compose down')).toMatch(DONE);
    expect(await run(bob, 'compose up -d')).toMatch(refusal);
    for (const [folder, line] of [
      [ann, 'deploy'],
      [bob, 'deploy preview'],
    ] as const)
      expect(await run(folder, `${line} --dry-run`)).toMatch(DONE);
    const renamed = checkOut('bob', 'notes', { db });
    expect(await run(renamed, 'deploy --dry-run')).toContain(`no service uses the data in ${ann}/data`);
    checkOut('bob', 'wiki', { db: { ...db, volumes: [`${bob}/data:/data`] } });
    expect(await run(bob, 'deploy --detach')).toMatch(DONE);
  });

  it('does not start empty beside the data of a removed stack, even if its folder has another name', async () => {
    const ann = checkOut('ann', 'code', { db }, { name: 'diary' });
    const bob = checkOut('bob', 'code', { db }, { name: 'diary' });
    expect(await run(ann, 'deploy')).toMatch(DONE);
    mkdirSync(`${ann}/data`, { recursive: true });
    writeFileSync(`${ann}/data/rows`, 'kept');
    expect(await run(ann, 'compose down')).toMatch(DONE);
    const refusal = new RegExp(`^exit 1.*data is in ${ann}/data`, 's');
    expect(await run(bob, 'compose up -d')).toMatch(refusal);
    // A one-off command creates the folder, which is still not the stack's.
    expect(await run(bob, 'compose run --rm db true')).toContain(`no service uses the data in ${ann}/data`);
    expect(await run(bob, 'compose up -d')).toMatch(refusal);
    checkOut('bob', 'code', { db: { ...db, volumes: [`${ann}/data:/data`] } }, { name: 'diary' });
    expect(await run(bob, 'compose up -d')).toMatch(DONE);
    expect(await sourcesIn('diary_db')).toEqual([`${ann}/data`]);
    expect(readFileSync(`${ann}/data/rows`, 'utf8')).toBe('kept');
  });

  it('keeps the paths in labels, and the device of a volume', async () => {
    const shared = { type: 'bind', source: './media', target: '/media', 'x-shoal': { shared: true } };
    const volumes = { files: { driver_opts: { type: 'none', o: 'bind', device: './files' } } };
    for (const [stack, mount] of [
      ['label', shared],
      ['device', 'files:/files'],
    ] as const) {
      const specs = [];
      for (const person of ['ann', 'bob']) {
        const folder = checkOut(person, stack, { web: { image: 'web', volumes: [mount] } }, { volumes });
        expect(await run(folder, 'deploy --detach')).toMatch(DONE);
        specs.push(await specNamed(`${stack}_web`));
      }
      expect(specs[1]).toEqual(specs[0]);
    }
  });

  it("gives a one-off command the server's paths in its labels", async () => {
    const project = { db: { ...db, volumes: ['./data:/data:z'] } };
    expect(await run(checkOut('ann', 'once', project), 'deploy')).toMatch(DONE);
    expect(await run(checkOut('bob', 'once', project), 'compose run --rm db true')).toMatch(DONE);
  });

  it('keeps a renamed service of another project off the data, even if one service is alike', async () => {
    const cache = { image: 'redis', volumes: ['./cache:/data'] };
    const ann = checkOut('ann', 'app', { db, cache });
    expect(await run(ann, 'deploy')).toMatch(DONE);
    const mongo = { ...db, image: 'mongo' };
    expect(await run(checkOut('eve', 'app', { mongo, cache }), 'deploy')).toMatch(/^exit 1/);
  });

  it('takes no edit of a path for another checkout, and keeps a path that was once written in full', async () => {
    const ann = checkOut('ann', 'blog', { db: { ...db, volumes: ['./old/data:/data'] } });
    expect(await run(ann, 'deploy')).toMatch(DONE);
    expect(await run(checkOut('ann', 'blog', { db }), 'deploy')).toMatch(/^exit 1/);
    const bob = checkOut('bob', 'blog', { db });
    mkdirSync(join(bob, 'data'));
    expect(await run(bob, `volume use ${bob}/data h1`)).toMatch(DONE);
    for (const source of [`${bob}/data`, './data']) {
      checkOut('bob', 'blog', { db: { ...db, volumes: [`${source}:/data`] } });
      expect(await run(bob, `deploy --detach${source === './data' ? '' : ' --yes'}`)).toMatch(DONE);
    }
    expect(await sourcesIn('blog_db')).toEqual([`${bob}/data`]);
  });

  it("does not take the folder of another stack from the colleague's checkout", async () => {
    const [ann, bob] = [checkOut('ann', 'live', { db }), checkOut('bob', 'live', { db })];
    expect(await run(ann, 'deploy')).toMatch(DONE);
    expect(await run(bob, 'deploy staging')).toMatch(DONE);
    expect(await run(bob, 'deploy --detach')).toMatch(DONE);
    const unclear = new RegExp(`^exit 1.*${ann}/data.*${bob}/data`, 's');
    expect(await run(bob, 'volume move ./data --to h1')).toMatch(unclear);
    expect(await run(bob, 'compose -p staging down')).toMatch(DONE);
    expect(await run(bob, 'deploy --detach')).toMatch(DONE);
    expect(await sourcesIn('live_db')).toEqual([`${ann}/data`]);
    checkOut('bob', 'live', { db: { ...db, image: 'postgis' } });
    expect(await run(bob, 'deploy --detach')).toMatch(unclear);
    expect(await sourcesIn('live_db')).toEqual([`${ann}/data`]);
  });

  it('keeps a large read-only folder mounted when a colleague has only a few of its files', async () => {
    const web = { image: 'web', volumes: ['./media:/media:ro'] };
    const [ann, bob] = [checkOut('ann', 'site', { web }), checkOut('bob', 'site', { web })];
    for (const folder of [ann, bob]) mkdirSync(join(folder, 'media'));
    writeFileSync(join(ann, 'media/film'), Buffer.alloc(2e6));
    writeFileSync(join(bob, 'media/film'), 'small');
    for (const folder of [ann, bob]) expect(await run(folder, 'deploy --detach')).toMatch(DONE);
    expect(await sourcesIn('site_web')).toEqual([`${ann}/media`]);
  });
});
