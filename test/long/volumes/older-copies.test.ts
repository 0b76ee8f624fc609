// On real hosts, no command or advice leads to an older or empty copy without saying so (rule D20).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

describe.skipIf(!available().ok)('copies of a volume on two hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-older', 2);
  });

  afterAll(() => bed?.down());

  /** Runs a command on h1, and returns its exit code and all of its output. */
  async function shoal(...args: string[]): Promise<string> {
    const { code, out, err } = await scene.cli(bed.host(1), ...args);
    return `exit ${code}: ${out}${err}`;
  }
  const sh = async (index: number, script: string) => ok(await bed.exec(index, ['sh', '-c', script]));

  function deploy(stack: string, source: string, volume: object = {}, ...flags: string[]): Promise<string> {
    const file = join(bed.host(1).dir, `${stack}.yml`);
    const db = {
      image: BUSYBOX_IMAGE,
      command: ['sleep', '1000'],
      stop_grace_period: '1s',
      volumes: [`${source}:/d`],
    };
    const volumes = source.startsWith('/') ? {} : { [source]: volume };
    writeFileSync(file, JSON.stringify({ services: { db }, volumes }));
    return shoal('deploy', '-f', file, ...flags, stack);
  }

  const reads = (service: string, text: string) =>
    until(`${service} reads ${text}`, scene.HEAL_MS, async () =>
      (await shoal('exec', service, 'cat', '/d/row')).includes(text) ? true : undefined,
    );

  /** Deploys a stack whose data begins on h1, and then moves to h2 and changes there. */
  async function moved(stack: string): Promise<void> {
    await sh(
      1,
      `docker run --rm --network none -v ${stack}_data:/d ${BUSYBOX_IMAGE} sh -c 'echo older >/d/row'`,
    );
    expect(await deploy(stack, 'data')).toMatch(/^exit 0/);
    expect(await shoal('volume', 'move', `${stack}_data`, '--to', 'h2')).toMatch(/^exit 0/);
    await reads(`${stack}_db`, 'older');
    expect(await shoal('exec', `${stack}_db`, 'sh', '-c', 'echo newer >/d/row')).toMatch(/^exit 0/);
  }

  async function stop(service: string): Promise<void> {
    await shoal('scale', `${service}=0`);
    await until('its container has ended', scene.HEAL_MS, async () =>
      (await sh(2, `docker ps -q -f name=${service}`)).trim() === '' ? true : undefined,
    );
  }

  it('deletes the former copy despite a kept container, but not the copy in use', async () => {
    await moved('a');
    await stop('a_db');
    expect(await shoal('volume', 'rm', 'a_data', '--host', 'h2')).toMatch(
      /^exit 1.*h2 has the copy of a_data that is in use/,
    );
    await sh(1, `docker create --name mine -v a_data:/d ${BUSYBOX_IMAGE} true`);
    expect(await shoal('volume', 'rm', 'a_data', '--host', 'h1')).toMatch(
      /^exit 1.*container mine, which shoal did not/,
    );
    await sh(1, 'docker rm mine');
    expect(await sh(1, 'docker ps -aq -f volume=a_data')).not.toBe('');
    expect(await shoal('volume', 'rm', 'a_data', '--host', 'h1')).toMatch(/^exit 0: deleted a_data on h1/);
    expect(await sh(1, 'docker volume ls -q')).not.toContain('a_data');
    expect(await shoal('scale', 'a_db=1')).toMatch(/^exit 0/);
    await reads('a_db', 'newer');
  });

  it('refuses a renamed volume and a missing external one, and names the data of a former stack or project', async () => {
    expect(await deploy('a', 'renamed')).toMatch(/^exit 1.*its data is in a_data on h2/s);
    expect(await deploy('b', 'data', {}, '--dry-run')).toContain('while there is data in a_data on h2');
    expect(await deploy('b', 'nowhere', { external: true })).toMatch(
      /^exit 1.*external volume nowhere exists on no host/s,
    );
    await sh(2, 'docker volume create --label com.docker.compose.volume=pg project_pg');
    await sh(
      2,
      `docker run --rm --network none -v project_pg:/d ${BUSYBOX_IMAGE} sh -c 'echo composed >/d/row'`,
    );
    expect(await deploy('b', 'pg', {}, '--dry-run')).toContain('project_pg on h2');
    expect(await deploy('b', 'project_pg', { external: true })).toMatch(/^exit 0/);
    await reads('b_db', 'composed');
  });

  it('keeps the last copy of a pruned volume, and says how old it is', async () => {
    await moved('s');
    await stop('s_db');
    await sh(2, 'docker container prune -f && docker volume rm s_data');
    await shoal('scale', '-d', 's_db=1');
    const advice = await until('ps tells of the loss', scene.HEAL_MS, async () => {
      const text = await shoal('ps', 's_db');
      return text.includes('is missing') ? text : undefined;
    });
    expect(advice).toMatch(/`shoal volume use s_data h1` goes back to the older copy on h1, .* UTC/);
    expect(advice).not.toContain('volume rm');
    expect(await shoal('volume', 'ls')).toMatch(/s_data +h2 .*missing on its host/);
    for (const flags of [[], ['--host', 'h1']])
      expect(await shoal('volume', 'rm', 's_data', ...flags)).toMatch(
        /^exit 1.*would delete its last data, on h1/,
      );
    expect(await shoal('volume', 'use', 's_data', 'h1')).toMatch(/^exit 0.*older copy of s_data on h1/s);
    await reads('s_db', 'older');
  });

  it('refuses an empty folder beside a filled one, and claims to delete no folder', async () => {
    // The hosts share their disks, so each gets a file system of its own at this path.
    const root = join(bed.host(1).dir, 'checkout');
    const data = join(root, 'data');
    for (const index of [1, 2])
      await sh(index, `mkdir -p ${root} && mount -t tmpfs tmpfs ${root} && mkdir ${data}`);
    await sh(1, `touch ${data}/.gitkeep`);
    await sh(2, `echo filled >${data}/row`);
    expect(await deploy('f', data)).toMatch(
      /^exit 1.*is empty on h1: choose one with `shoal volume use \S+ h2`/s,
    );
    expect(await shoal('volume', 'use', data, 'h2')).toMatch(/^exit 0/);
    expect(await deploy('f', data)).toMatch(/^exit 0/);
    await reads('f_db', 'filled');
    const device = bed.host(1).dir;
    expect(await deploy('g', 'disk', { driver_opts: { type: 'none', o: 'bind', device } })).toMatch(
      /^exit 0/,
    );
    for (const stack of ['f', 'g']) {
      const removed = await shoal('rm', '--stack', stack);
      expect(removed).toContain('shoal never deletes a folder');
      expect(removed).not.toContain('volume rm');
    }
    expect(await shoal('volume', 'rm', 'g_disk')).toContain(`the files in ${device} stay`);
  });

  it('says what to do about the data of a removed host', async () => {
    await bed.kill(2);
    const removed = await until('h2 can be removed', scene.HEAL_MS, async () => {
      const text = await shoal('host', 'remove', 'h2');
      return text.startsWith('exit 0') ? text : undefined;
    });
    const forget = '`shoal volume forget a_data --host h2` lets its task begin empty';
    expect(removed).toContain(forget);
    expect(await shoal('ps', 'a_db')).toContain(forget);
    expect(await shoal('volume', 'forget', 'a_data', '--host', 'h2')).toMatch(
      /^exit 0.*begins with an empty volume/,
    );
    await shoal('rm', 's_db');
    await shoal('volume', 'forget', 's_data', '--host', 'h2');
    expect(await shoal('volume', 'rm', 's_data')).toMatch(/^exit 0: deleted s_data on h1/);
  });
});
