// Second disks, mount points, replaced folders and shared folders on real hosts (rules D25, D26).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { bedDir } from '../../hosts/state.ts';

const POLL = { timeout: scene.HEAL_MS, interval: 500 };
const DATABASE = ['sh', '-c', '[ -e /data/id ] || echo new >/data/id; exec sleep 1d'];
const ON_H1 = { placement: { constraints: ['node.hostname==h1'] } };

const file = (service: object, volumes?: object): string =>
  JSON.stringify({
    services: { app: { image: BUSYBOX_IMAGE, init: true, command: DATABASE, deploy: ON_H1, ...service } },
    volumes,
  });
const bound = (device: string, more = {}) => ({
  files: { driver_opts: { type: 'none', o: 'bind', device }, ...more },
});

describe.skipIf(!available().ok)('the folders of hosts', () => {
  let bed: Bed;
  const sh = async (script: string, index = 1): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  /** All hosts see the files of a folder, but each has its own mounts. */
  function folder(name: string): string {
    const path = join(bedDir(bed.name), 'srv', name);
    mkdirSync(path, { recursive: true });
    return path;
  }
  async function said(...args: string[]): Promise<string> {
    const { out, err } = await scene.cli(bed.host(2), ...args);
    return out + err;
  }
  async function deploy(stack: string, text: string) {
    const path = join(bed.host(1).dir, `${stack}.yml`);
    writeFileSync(path, text);
    const { code, out, err } = await scene.cli(bed.host(1), 'deploy', '-f', path, stack);
    return { code, text: out + err };
  }
  const ids = async (stack: string) => scene.idsOf(await running(bed, `${stack}_app`));
  const inTask = (stack: string, path = '/data/id') => said('exec', `${stack}_app`, 'cat', path);
  const crash = async (stack: string) => sh(`docker kill ${(await running(bed, `${stack}_app`))[0]!.id}`);
  const runNamed = (text: string) =>
    tell(bed.host(2), ...(/`shoal (volume accept .*?)`/.exec(text)?.[1] ?? text).split(' '));
  const cloneAnew = (path: string) => sh(`mv ${path} ${path}.$$; mkdir ${path}; echo cloned >${path}/id`);

  beforeAll(async () => {
    bed = await scene.mesh('long-folders', 3);
  });
  afterAll(() => bed?.down());

  it('keep a task waiting at a bare mount point, also after a restart of the agent, until the disk is back or it is accepted', async () => {
    const [disk, point] = [folder('disk'), folder('point')];
    await sh(`echo customers >${disk}/id; mount --bind ${disk} ${point}`);
    await tell(bed.host(1), 'volume', 'use', point, 'h1');
    const text = file({ volumes: [`${point}:/data`] });
    await scene.deploy(bed, 1, 'bare', text);
    await sh(`umount -l ${point}`);
    expect(await deploy('bare', text)).toMatchObject({
      code: 1,
      text: expect.stringContaining('has lost its mount'),
    });
    await bed.stopAgent(1);
    await bed.startAgent(1);
    await crash('bare');
    await expect.poll(() => said('ps', 'bare'), POLL).toContain('is its disk mounted?');
    expect(await said('volume', 'ls')).toContain('missing on its host');
    await expect(sh(`tar -cC ${disk} . | shoal volume restore ${point}`)).rejects.toThrow('bare mount point');
    expect(await sh(`ls ${point}`)).toBe('');
    await sh(`mount --bind ${disk} ${point}`);
    await expect.poll(() => inTask('bare'), POLL).toContain('customers');

    await sh(`umount -l ${point}`);
    await crash('bare');
    await expect.poll(() => said('ps', 'bare'), POLL).toContain('volume accept');
    await runNamed(await said('ps', 'bare'));
    await expect.poll(() => inTask('bare'), POLL).toContain('new');
  });

  it.each([
    ['folder', (path: string) => `${path}:/data:ro`, cloneAnew],
    [
      'file',
      (path: string) => `${path}/id:/data/id:ro`,
      (path: string) => sh(`sed -i s/first/cloned/ ${path}/id`),
    ],
  ])('give a task that reads a replaced %s a new container, once', async (kind, mount, replace) => {
    const path = folder(`read-${kind}`);
    await sh(`echo first >${path}/id`);
    const text = file({ volumes: [mount(path)] });
    await scene.deploy(bed, 1, kind, text);
    await replace(path);
    expect(await deploy(kind, text)).toMatchObject({
      code: 0,
      text: expect.stringContaining('on h1 was replaced'),
    });
    await expect.poll(() => inTask(kind), POLL).toContain('cloned');
    expect((await deploy(kind, text)).text).toContain('unchanged');
  });

  it.each([
    ['replaced', cloneAnew, 'cloned'],
    ['gone', (path: string) => sh(`rm -r ${path}`), 'new'],
  ])(
    'refuse a deploy if the folder that a task writes is %s, until it is accepted',
    async (stack, replace, content) => {
      const path = folder(stack);
      const text = file({ volumes: [`${path}:/data`] });
      await scene.deploy(bed, 1, stack, text);
      const before = await ids(stack);
      await replace(path);
      const refused = await deploy(stack, text);
      expect([refused.code, await ids(stack)]).toEqual([1, before]);
      await runNamed(refused.text);
      expect((await deploy(stack, text)).code).toBe(0);
      expect(await ids(stack)).not.toEqual(before);
      expect(await inTask(stack)).toContain(content);
    },
  );

  it('start no task in a new, empty folder, unless the former one was given up', async () => {
    const path = folder('emptied');
    const text = file({ volumes: ['files:/data'] }, bound(path));
    await scene.deploy(bed, 1, 'emptied', text);
    expect(await said('volume', 'ls', '--size')).not.toMatch(/emptied_files.*missing/);
    await sh(`mv ${path} ${path}.old; mkdir ${path}; touch ${path}/.gitkeep`);
    await crash('emptied');
    await expect.poll(() => said('ps', 'emptied'), POLL).toContain('is a new, empty folder');
    await tell(bed.host(1), 'rm', '--stack', 'emptied');
    await tell(bed.host(1), 'volume', 'rm', 'emptied_files');
    await scene.deploy(bed, 1, 'emptied', text);
  });

  it('start a task on the empty folder that a restore has made', async () => {
    const path = folder('restored');
    await scene.deploy(bed, 1, 'restored', file({ volumes: [`${path}:/data`] }));
    await sh(`tar -cC ${folder('nothing')} . | shoal volume restore ${path}`);
    await expect.poll(() => inTask('restored'), POLL).toContain('new');
  });

  it('tell of each full disk with data, by its path', async () => {
    const [small, crowded] = [folder('small'), folder('crowded')];
    await sh(`mount -t tmpfs -o size=2m tmpfs ${small}; mount -t tmpfs -o nr_inodes=50 tmpfs ${crowded}`);
    await scene.deploy(bed, 1, 'full', file({ volumes: [`${small}:/data`, 'files:/files'] }, bound(crowded)));
    await sh(`cat /dev/zero >${small}/f || true`);
    await expect.poll(() => said('alerts'), POLL).toContain(`the disk of ${small} on h1 is 100 % full`);
    await sh(`rm ${small}/f; cd ${crowded}; seq 60 | xargs touch || true`);
    await expect
      .poll(() => said('alerts'), POLL)
      .toMatch(new RegExp(`${crowded} on h1 is 100 % full.*too many files`, 's'));
    await sh(`rm ${crowded}/*`);
    await expect.poll(() => said('alerts'), POLL).not.toContain('% full');
  });

  it('spread and move the tasks of a shared folder, to the hosts that have it mounted', async () => {
    const [server, nas] = [folder('server'), folder('nas')];
    const mount = (index: number) => sh(`mount --bind ${server} ${nas}`, index);
    await Promise.all([mount(1), mount(2)]);
    const [shared, deploying] = [{ 'x-shoal': { shared: true } }, { deploy: { replicas: 4 } }];
    const { code, text } = await deploy(
      'nas',
      file({ ...deploying, volumes: [{ type: 'bind', source: nas, target: '/data', ...shared }] }),
    );
    expect([code, text]).toEqual([0, expect.stringContaining('in a partition')]);
    await scene.deploy(bed, 1, 'vol', file({ ...deploying, volumes: ['files:/data'] }, bound(nas, shared)));
    const hosts = async () =>
      (await Promise.all(['nas_app', 'vol_app'].map((name) => running(bed, name)))).map((tasks) =>
        tasks
          .map(({ host }) => host)
          .sort()
          .join(''),
      );
    expect(await hosts()).toEqual(Array(2).fill(expect.stringMatching(/^1+2+$/)));
    await bed.kill(1);
    await expect.poll(hosts, POLL).toEqual(['2222', '2222']);
    expect(await sh(`ls ${nas}`, 3)).toBe('');
    await mount(3);
    await tell(bed.host(2), 'host', 'drain', '--detach', 'h2');
    await expect.poll(hosts, POLL).toEqual(['3333', '3333']);
  });
});
