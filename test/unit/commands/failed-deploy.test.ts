/** A failed deploy says what runs now, and its advice works when followed. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

const run = (line: string) => shoal(line.split(' '), { socket: host.socket });

function deploy(stack: string, image: string, volume: string, { more = [] as string[], yes = false } = {}) {
  const file = join(host.dir, `${stack}.yml`);
  const web = {
    image,
    volumes: [`${volume}:/data`, ...more],
    deploy: stack === 'undone' ? {} : { update_config: { failure_action: 'pause' } },
    labels: image.startsWith('bad') ? { exit: '1' } : {},
  };
  writeFileSync(file, JSON.stringify({ services: { web }, volumes: { a: {}, b: {} } }));
  return run(`deploy -f ${file} ${stack}${yes ? ' --yes' : ''}`);
}

it('says that a deploy was undone, and a rollback after it changes nothing', async () => {
  await deploy('undone', 'good', 'a');
  const { code, err } = await deploy('undone', 'bad', 'a');
  expect([code, err.match(/^shoal: .*exited with code 1/gm)?.length], err).toEqual([1, 1]);
  expect(err).toMatch(/the previous version is running.*undone as a whole/);
  expect(err).not.toContain('shoal rollback');
  const container = async () => JSON.parse((await run('ps undone --json')).out).data[0].containerId;
  const before = await container();
  for (const line of ['rollback undone', 'status undone']) expect((await run(line)).code, line).toBe(0);
  expect(await container()).toBe(before);
});

it('fails for a replica without a host, and says that the new release is serving', async () => {
  const file = join(host.dir, 'short.yml');
  const deployWith = (image: string, replicas: number) => {
    const web = { image, deploy: { replicas, placement: { max_replicas_per_node: 1 } } };
    writeFileSync(file, JSON.stringify({ services: { web } }));
    return run(`deploy -f ${file} short`);
  };
  await deployWith('one', 1);
  const { code, err } = await deployWith('two', 2);
  expect([code, err]).toEqual([1, expect.stringMatching(/short_web\.2.*the new release is serving/s)]);
  expect((await run('ps short')).out).toMatch(/running .* two/);
});

it('does not say that a task which went back got the new version', async () => {
  await deploy('shop', 'good', 'a');
  const { err } = await deploy('shop', 'bad', 'a');
  expect(err).toContain('shop_web is serving version 1 (good:latest)');
  expect(err).not.toContain('got the new version');
  expect(err).toContain('fix:   shoal rollback shop_web\n');
});

it.each([
  ['cal', 'bad:2', 'printed'],
  ['wiki', 'bad:2', 'announced'],
  ['desk', 'bad:1', 'printed'],
])('a failed retry leaves %s down with %s, until the %s rollback', async (stack, image, which) => {
  const name = `${stack}_web`;
  await deploy(stack, 'good', 'a', { more: ['b:/copy'] });
  await deploy(stack, 'good', 'a', { yes: true });
  await deploy(stack, 'bad:1', 'b', { yes: true });
  const advice = (await deploy(stack, image, 'b', { yes: true })).err;
  await run(`stop ${name}`);
  const isForced = advice.includes('--force');
  if (isForced) await run(`update --force ${name}`);
  const failed = await (isForced ? run(`start ${name}`) : deploy(stack, image, 'b', { yes: true }));
  expect((await run(`ps ${name}`)).out).not.toContain('good');
  expect.soft(advice).toContain(`may stay down until you run \`shoal rollback ${name}\``);
  expect.soft(failed.err).toContain(`${name} is down`);
  const printed = /^fix: +shoal (.*)/m.exec(failed.err)![1]!;
  const back = await run(`${which === 'printed' ? printed : `rollback ${name}`} --yes`);
  expect(back.code, back.err).toBe(0);
  expect((await run(`ps ${name}`)).out).toMatch(/running .* good/);
});
