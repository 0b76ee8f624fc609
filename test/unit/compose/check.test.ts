/**
 * `shoal deploy --check` needs no agent, and refuses what `--dry-run` refuses on a mesh that has all that the
 * file expects.
 */
import { describe, expect, it } from 'vitest';
import { ofKind } from '../mesh/findings.ts';
import { check, folderWith, mistakeOf } from './check.ts';

const web = (keys: string, rest = ''): string => `services: {web: {image: nginx, ${keys}}}\n${rest}`;

it.each([[[]], [['staging']], [['--only', 'web']]])('asks no agent, with the arguments %j', async (args) => {
  const cwd = folderWith(web('volumes: ["data:/data"]', 'volumes: {data: {}}'));
  expect(await check(cwd, args)).toEqual({
    code: 0,
    out: 'compose.yaml is fine: 1 service, 1 volume\nnot checked, since that needs a mesh: images, placement, conflicts with what is deployed\n',
    err: '',
  });
});

it('notes that a service has the name of the stack, unless the file gives it that name too', async () => {
  const { code, out, err } = await check(folderWith(web('')), ['web', '--json']);
  expect(code).toBe(0);
  for (const text of [err, JSON.parse(out).data.notes.join()]) expect(text).toContain('write --only web');
  expect(await check(folderWith(web('', 'name: web')), ['web'])).toMatchObject({ code: 0, err: '' });
});

it('accepts what only a mesh can tell, and names it', async () => {
  const cwd = folderWith(`
x-shoal: {site: home}
services:
  web:
    build: .
    labels: {shoal.host: shop.test, shoal.access: staff}
    secrets: [token]
    configs: [site]
    networks: [edge, back]
    volumes: ["old:/old", "/srv/media:/media"]
    deploy: {placement: {constraints: [node.labels.disk == tape]}}
  debug: {image: busybox, profiles: [debug]}
secrets: {token: {external: true}}
configs: {site: {external: true}}
volumes: {old: {external: true}}
networks: {edge: {external: true}, back: {driver_opts: {encrypted: ""}}}`);
  const { out, err } = await check(cwd, ['--json']);
  expect(JSON.parse(out).data, err).toMatchObject({
    stack: 'shop',
    services: ['shop_web'],
    leftOut: ['shop_debug'],
    unchecked: [
      'images and builds',
      'placement',
      'conflicts with what is deployed',
      'bind mounts',
      'external network edge',
      'domain shop.test',
      'external config site',
      'external secret token',
      'access rule staff',
      'external volume old',
      'encryption of shop_back',
      'site home',
    ],
  });
  expect(err).not.toContain('tape');
});

it('gives the notes of the file and of the core', async () => {
  const keys = 'hostname: a$NAME, deploy: {labels: {shoal.rebalanse: "false"}}';
  const { out, err } = await check(folderWith(web(keys)), ['--json']);
  for (const text of [err, JSON.parse(out).data.notes.join()])
    expect(text).toMatch(/NAME is not set.*does not know the label/s);
});

it('notes a missing Dockerfile, and files that no host would get', async () => {
  const text = web('build: ., volumes: ["./data:/data"]');
  const { code, out, err } = await check(folderWith(text, { 'data/a': 'a' }));
  expect([code, out.includes('fine')]).toEqual([0, false]);
  expect(err).toMatch(/Dockerfile does not exist.*data is not copied to the hosts/s);
  const complete = await check(folderWith(text, { Dockerfile: '' }));
  expect(complete.err).not.toMatch(/Dockerfile|not copied/);
});

describe('agrees with --dry-run', () => {
  const domain = 'labels: {shoal.host: shop.test}';
  const standby = 'volumes: {data: {x-shoal: {copies: 1}}}';
  it.each([
    ['services.web.deploy.replicas', web('deploy: {replicas: 2001}')],
    ['unknown key', web('replicas: 2')],
    ['x-shoal.schedule', web('', 'jobs: {report: {image: busybox}}')],
    [ofKind('ports', '80/tcp'), web('ports: ["80:80"]}, b: {image: nginx, ports: ["80:81"]')],
    [ofKind('domains', 'shop.test'), web(`${domain}}, b: {image: nginx, ${domain}`)],
    [ofKind('domains', '443'), web(`${domain}, ports: ["443:443"]`)],
    ['misspelled', web('labels: {shoal.host: shop.test, shoal.acess: staff}')],
    [ofKind('socket', 'bind mount'), web('labels: {shoal.socket: read-only}')],
    [ofKind('standby-settings', '/srv/b'), web('volumes: ["data:/a", "/srv/b:/b"]', standby)],
    [
      'bytes',
      web(`environment: {A: ${'a'.repeat(30_000)}, B: ${'b'.repeat(30_000)}, C: ${'c'.repeat(30_000)}}`),
    ],
  ])('on the mistake "%s"', async (words, text) => {
    expect(await mistakeOf(folderWith(text))).toMatch(words);
  });
});
