// Second disks, mount points, replaced folders and shared folders on real hosts (rules D20, D25, D26).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { bedDir } from '../../hosts/state.ts';
import { dataOf, failureOf, problemsAt, volumeAt } from '../data/answers.ts';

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
  function deployWords(stack: string, text: string): string[] {
    const path = join(bed.host(1).dir, `${stack}.yml`);
    writeFileSync(path, text);
    return ['deploy', '-f', path, stack];
  }
  const deploy = async (stack: string, text: string): Promise<DeployResult> =>
    (await dataOf<DeployResult[]>(bed.host(1), ...deployWords(stack, text)))[0]!;
  const refusal = (stack: string, text: string) => failureOf(bed.host(1), ...deployWords(stack, text));
  const about = (path: string) => ({ code: 'BAD_SPEC', message: expect.stringContaining(path) });
  const ids = async (stack: string) => scene.idsOf(await running(bed, `${stack}_app`));
  const inTask = async (stack: string): Promise<string> =>
    (await scene.cli(bed.host(2), 'exec', `${stack}_app`, 'cat', '/data/id')).out;
  /** Waits until a task does not start, and names the command that accepts its folder. */
  const untilWaiting = (stack: string, path: string) =>
    until(`${stack} waits for ${path}`, scene.HEAL_MS, async () => {
      const task = (await scene.tasksAt(bed.host(2))).find(({ service }) => service === `${stack}_app`);
      return task?.message?.includes(`shoal volume accept ${path}`) && (await ids(stack)).length === 0;
    });
  const isMissing = async (volume: string) => (await volumeAt(bed.host(2), volume))?.copies[0]?.isMissing;
  const crash = async (stack: string) => sh(`docker kill ${(await running(bed, `${stack}_app`))[0]!.id}`);
  const accept = (path: string) => tell(bed.host(2), 'volume', 'accept', path, '--host', 'h1');
  const cloneAnew = (path: string) => sh(`mv ${path} ${path}.$$; mkdir ${path}; echo cloned >${path}/id`);

  beforeAll(async () => {
    bed = await scene.mesh('long-folders', 2);
  });
  afterAll(() => bed?.down());

  it('keep a task waiting at a bare mount point, also after a restart of the agent, until the disk is back or it is accepted', async () => {
    const [disk, point] = [folder('disk'), folder('point')];
    await sh(`echo customers >${disk}/id; mount --bind ${disk} ${point}`);
    await tell(bed.host(1), 'volume', 'use', point, 'h1');
    const text = file({ volumes: [`${point}:/data`] });
    await scene.deploy(bed, 1, 'bare', text);
    await sh(`umount -l ${point}`);
    expect(await refusal('bare', text)).toMatchObject(about(point));
    await bed.stopAgent(1);
    await bed.startAgent(1);
    await crash('bare');
    await untilWaiting('bare', point);
    expect(await isMissing(point)).toBe(true);
    await expect(sh(`tar -cC ${disk} . | shoal volume restore ${point}`)).rejects.toThrow('ended with 1');
    expect(await sh(`ls ${point}`)).toBe('');
    await sh(`mount --bind ${disk} ${point}`);
    await expect.poll(() => inTask('bare'), POLL).toContain('customers');

    await sh(`umount -l ${point}`);
    await crash('bare');
    await untilWaiting('bare', point);
    await accept(point);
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
    expect((await deploy(kind, text)).result).toBe('updated');
    await expect.poll(() => inTask(kind), POLL).toContain('cloned');
    expect((await deploy(kind, text)).result).toBe('unchanged');
  });

  it('let a stopped container start again with its files and secrets, on replaced and restored data', async () => {
    const project = folder('keep');
    const compose = (line: string) => sh(`cd ${project}; shoal compose ${line} 2>&1 </dev/null`);
    const service = { volumes: ['data:/data', '/cache', `${project}/app.json:/app.json`], secrets: ['key'] };
    const whole = { ...JSON.parse(file(service, { data: {} })), secrets: { key: { file: 'key' } } };
    writeFileSync(join(project, 'compose.yaml'), JSON.stringify(whole));
    await sh(`cd ${project}; echo first >app.json; echo hush >key; mkdir saved; echo restored >saved/id`);
    await compose('up -d');
    await compose('exec -T app sh -c "echo mark >/mark"');
    const before = await ids('keep');

    await compose('stop');
    await sh(`tar -cC ${project}/saved . | shoal volume restore keep_data`);
    await compose('start');
    await sh(`sed -i s/first/second/ ${project}/app.json`);
    await compose('restart');
    await compose('up -d');
    expect(await ids('keep')).toEqual(before);
    const files = await compose('exec -T app cat /mark /run/secrets/key /data/id /app.json');
    expect(files).toContain('mark\nhush\nrestored\nsecond');

    await compose('rm -sf');
    await compose('up -d');
    await compose('exec -T app test ! -e /mark');
    await compose('stop');
    await sh('docker container prune -f');
    expect(await compose('start')).toContain('note: keep_app.1');
  });

  it('accept a replaced file, unless the task has written to the old one', async () => {
    const path = join(folder('settings'), 'app.json');
    await sh(`echo first >${path}`);
    const text = file({ volumes: [`${path}:/data/id`] });
    await scene.deploy(bed, 1, 'settings', text);
    await sh(`sed -i s/first/second/ ${path}`);
    expect((await deploy('settings', text)).result).toBe('updated');
    await expect.poll(() => inTask('settings'), POLL).toContain('second');

    await tell(bed.host(1), 'exec', 'settings_app', 'sh', '-c', 'echo secret >>/data/id');
    await sh(`rm ${path}; echo third >${path}`);
    expect(await refusal('settings', text)).toMatchObject(about(path));
    expect(await inTask('settings')).toContain('secret');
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
      expect(await refusal(stack, text)).toMatchObject(about(path));
      expect(await ids(stack)).toEqual(before);
      await accept(path);
      await deploy(stack, text);
      expect(await ids(stack)).not.toEqual(before);
      expect(await inTask(stack)).toContain(content);
    },
  );

  it('start no task in a new, empty folder, unless the former one was given up', async () => {
    const path = folder('emptied');
    const text = file({ volumes: ['files:/data'] }, bound(path));
    await scene.deploy(bed, 1, 'emptied', text);
    expect(await isMissing('emptied_files')).toBeUndefined();
    await sh(`mv ${path} ${path}.old; mkdir ${path}; touch ${path}/.gitkeep`);
    await crash('emptied');
    await untilWaiting('emptied', path);
    await tell(bed.host(1), 'rm', '--stack', 'emptied');
    const [removed] = await dataOf<{ notes: string[] }[]>(bed.host(1), 'volume', 'rm', 'emptied_files');
    expect(removed?.notes.join()).toContain(path);
    expect(await sh(`ls -A ${path}`)).toBe('.gitkeep');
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
    const alerts = async () => (await problemsAt(bed.host(2), 'disk-full')).map(({ text }) => text).join();
    await sh(`cat /dev/zero >${small}/f || true`);
    await expect.poll(alerts, POLL).toContain(small);
    await sh(`rm ${small}/f; cd ${crowded}; seq 60 | xargs touch || true`);
    await expect.poll(alerts, POLL).toContain(crowded);
    await sh(`rm ${crowded}/*`);
    await expect.poll(alerts, POLL).toBe('');
  });

  it('refuse an empty folder beside a filled one, until an operator chooses', async () => {
    const data = join(folder('checkout'), 'data');
    for (const index of [1, 2]) await sh(`mount -t tmpfs tmpfs ${folder('checkout')}; mkdir ${data}`, index);
    await sh(`touch ${data}/.gitkeep`);
    await sh(`echo filled >${data}/id`, 2);
    const text = file({ deploy: {}, volumes: [`${data}:/data`] });
    expect((await refusal('rival', text)).message).toContain(`shoal volume use ${data} h2`);
    await tell(bed.host(1), 'volume', 'use', data, 'h2');
    await deploy('rival', text);
    expect(await inTask('rival')).toBe('filled\n');
  });

  it("delete a former copy despite shoal's ended container, but not despite one of somebody else", async () => {
    await sh(`docker run --rm --network none -v moved_data:/data ${BUSYBOX_IMAGE} touch /data/row`);
    await deploy('moved', file({ deploy: {}, volumes: ['data:/data'] }, { data: {} }));
    await tell(bed.host(1), 'volume', 'move', 'moved_data', '--to', 'h2');
    const remove = ['volume', 'rm', 'moved_data', '--host', 'h1'];
    await sh(`docker create --name stranger -v moved_data:/data ${BUSYBOX_IMAGE} true`);
    expect((await failureOf(bed.host(1), ...remove)).message).toContain('stranger');
    await sh('docker rm stranger');
    expect(await sh('docker ps -aq -f volume=moved_data')).not.toBe('');
    await tell(bed.host(1), ...remove);
    expect(await sh('docker volume ls -q')).not.toContain('moved_data');
  });

  it('name the volume of a Compose project to a deploy that would begin empty', async () => {
    await sh('docker volume create --label com.docker.compose.volume=pg project_pg', 2);
    await sh(`docker run --rm --network none -v project_pg:/data ${BUSYBOX_IMAGE} touch /data/row`, 2);
    const words = deployWords('anew', file({ deploy: {}, volumes: ['pg:/pg'] }, { pg: {} }));
    const [plan] = await dataOf<DeployResult[]>(bed.host(1), ...words, '--dry-run');
    expect(plan?.notes?.join()).toContain('project_pg');
  });

  it('move with their task, replace no files, and become a named volume', async () => {
    const project = folder('carried');
    const data = `${project}/data`;
    for (const index of [1, 2]) await sh(`mount --bind ${folder(`carried-${index}`)} ${project}`, index);
    await scene.deploy(bed, 1, 'carried', file({ deploy: {}, volumes: [`${data}:/data`] }));
    await sh(`echo customers >${data}/id; mkdir ${data}/disk; mount -t tmpfs none ${data}/disk`);
    const moveTo = (host: string) => ['volume', 'move', data, '--to', host];
    const before = await ids('carried');
    expect((await failureOf(bed.host(1), ...moveTo('h2'))).message).toContain('is a mount point');
    expect(await ids('carried')).toEqual(before);
    await sh(`umount ${data}/disk`);
    await tell(bed.host(1), ...moveTo('h2'));
    expect(await running(bed, 'carried_app')).toMatchObject([{ host: 2 }]);
    expect((await sh(`echo orders >>${data}/id; ls -A ${project}`, 2)).trim()).toBe('data');
    expect((await failureOf(bed.host(1), ...moveTo('h1'))).message).toContain('already has files');
    await sh(`grep customers ${data}/id; mv ${data} ${data}.old`);
    await tell(bed.host(1), ...moveTo('h1'));

    await sh(`cd ${project}; shoal stop carried; shoal volume backup ${data} >data.tar`);
    await sh(`shoal volume restore carried_files --host h1 <${project}/data.tar`);
    const named = file({ deploy: {}, volumes: ['files:/data'] }, { files: {} });
    await scene.deploy(bed, 1, 'carried', named, '--yes');
    await expect.poll(() => inTask('carried'), POLL).toMatch(/customers\s+orders/);
  });

  it('move the tasks of a shared folder to another host, once that has it mounted', async () => {
    const [server, nas] = [folder('server'), folder('nas')];
    const mount = (index: number) => sh(`mount --bind ${server} ${nas}`, index);
    await mount(1);
    const [shared, deploying] = [{ 'x-shoal': { shared: true } }, { deploy: { replicas: 2 } }];
    await deploy(
      'nas',
      file({ ...deploying, volumes: [{ type: 'bind', source: nas, target: '/data', ...shared }] }),
    );
    await deploy('vol', file({ ...deploying, volumes: ['files:/data'] }, bound(nas, shared)));
    const hosts = async (): Promise<number[]> => {
      const tasks = await Promise.all(['nas_app', 'vol_app'].map((name) => running(bed, name)));
      return tasks.flat().map(({ host }) => host);
    };
    expect(await hosts()).toEqual([1, 1, 1, 1]);
    expect(await sh(`ls ${nas}`, 2)).toBe('');
    await mount(2);
    await bed.kill(1);
    await expect.poll(hosts, POLL).toEqual([2, 2, 2, 2]);
  });
});
