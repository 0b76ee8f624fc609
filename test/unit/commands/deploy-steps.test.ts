/** The order of a deploy's steps, and what it says about the project. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { on, type Ran, type Surroundings, shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

const BUILDING = 'BUILDING';
const QUESTION = '[y/N]';
/** Has no image, and fails each build after it has shown that it began. */
const DOCKER = `#!/bin/sh
case "$1" in
  image) echo "No such image" >&2; exit 1;;
  version) echo linux/amd64;;
  build) echo ${BUILDING} >&2; exit 1;;
esac
`;

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
  writeFileSync(join(host.dir, 'docker'), DOCKER, { mode: 0o755 });
});
afterAll(endMesh);

function deploy(folder: string, file: object, flags: string[] = [], around: Surroundings = {}) {
  const cwd = join(host.dir, folder);
  mkdirSync(cwd, { recursive: true });
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(file));
  const env = { PATH: host.dir, ...around.env };
  return shoal(['deploy', '-d', ...flags], { ...around, socket: host.socket, cwd, env });
}

const web = (keys: object = {}) => ({ services: { web: { image: 'x', ...keys } } });

const typing = (text: string): Surroundings => ({
  isTerminal: true,
  stdin: Object.assign(new PassThrough().end(text), { isTTY: true }),
});

const findingsOf = ({ out }: Ran): string[] =>
  (JSON.parse(out).data as DeployResult[])
    .flatMap(({ findings = [] }) => findings)
    .flatMap(({ kind, level }) => (level === 'info' ? [] : kind));

const NAMES = ['a', 'b'];
const DEPLOYS = fc.record({
  unmounted: fc.subarray(NAMES),
  builds: fc.boolean(),
  isFaulty: fc.constantFrom(false, false, true),
  caller: fc.constantFrom('agrees', 'agrees', 'declines', 'declines', 'script', 'CI', '--yes', '--json'),
});

it('a deploy asks at most once, before any build, and a script that loses a mount needs --yes', async () => {
  function fileOf(unmounted: string[], keys: object = {}) {
    const mounts = (name: string) => (unmounted.includes(name) ? [] : [`${name}:/data`]);
    const services = NAMES.map((name) => [name, { image: 'x', volumes: mounts(name), ...keys }]);
    return { services: Object.fromEntries(services), volumes: { a: {}, b: {} } };
  }
  await deploy('law', fileOf([]));
  await expect.poll(async () => (await on(host, 'ps')).out.match(/running/g)).toHaveLength(2);
  const law = fc.property(DEPLOYS, async ({ unmounted, builds, isFaulty, caller }) => {
    expect(await deploy('law', fileOf([]))).toMatchObject({ code: 0 });
    const keys = {
      ...(builds && { image: undefined, build: '.' }),
      ...(isFaulty && { labels: { 'shoal.socket': 'read-only' } }),
    };
    const { code, err } = await deploy('law', fileOf(unmounted, keys), caller.match(/^--.*/g) ?? [], {
      ...(caller !== 'script' && typing(caller === 'agrees' ? 'y\n' : 'n\n')),
      env: caller === 'CI' ? { CI: 'true' } : {},
    });
    const asks = !isFaulty && unmounted.length > 0 && ['agrees', 'declines'].includes(caller);
    const goesOn = !isFaulty && (unmounted.length === 0 || ['agrees', '--yes'].includes(caller));
    const steps = [asks && QUESTION, goesOn && builds && BUILDING].filter(Boolean);
    expect(err.match(/\[y\/N\]|^BUILDING|(?<=\] )BUILDING/gm) ?? [], err).toEqual(steps);
    expect(code, err).toBe(goesOn && !builds ? 0 : 1);
    for (const name of asks ? unmounted : []) expect(err.split(QUESTION)[0]).toContain(`law_${name}`);
  });
  await fc.assert(law, { seed: 1, numRuns: 30, endOnFailure: true });
}, 60_000);

it('stores the file, and a file that is too large costs only a note', async () => {
  await deploy('kept', web({ hostname: 'marker' }));
  expect((await on(host, 'stack', 'config', 'kept')).out).toContain('marker');
  const large = { ...web(), networks: { default: { 'x-text': 'a'.repeat(200_000) } } };
  expect(findingsOf(await deploy('kept', large, ['--json']))).toEqual(['unstored-file']);
});

it('prints a note on the file only when it is new', async () => {
  const keys = { container_name: 'front', volumes: ['./data:/data'] };
  const file = web(keys);
  expect((await deploy('once', file)).err).toContain('web.container_name');
  expect((await deploy('once', web({ ...keys, hostname: 'other' }))).err).toBe('');
  expect((await deploy('once', file, ['--verbose'])).err).toContain('web.container_name');
});

it('says why a file is no longer copied, though the compose file is the same', async () => {
  const file = web({ volumes: ['./list:/list:ro', './data:/data', '/srv/a:/a:ro'] });
  mkdirSync(join(host.dir, 'grown'));
  writeFileSync(join(host.dir, 'grown', 'list'), 'small');
  expect((await deploy('grown', file)).err).not.toContain('volumes: ./list');
  writeFileSync(join(host.dir, 'grown', 'list'), new Uint8Array(2_000_000));
  expect((await deploy('grown', file)).err).toMatch(/volumes: \.\/list .*1000 KB/);
});

it.each([
  ['x-shaol', true],
  ['x-Shoal', true],
  ['x-shoals', true],
  ['x-shell', false],
])('takes %s for a misspelt x-shoal: %s', async (key, isNoted) => {
  const { code, err } = await deploy('near', web({ [key]: {} }), ['--check']);
  expect([code, err.includes(key)]).toEqual([0, isNoted]);
});

it('warns once of a second copy of a deployed project, and does not ask', async () => {
  expect(findingsOf(await deploy('shop', web(), ['live', '--json']))).toEqual([]);
  await deploy('shop', web());
  expect(findingsOf(await deploy('shop', web(), ['help', '--json']))).toEqual(['second-copy']);
  expect(findingsOf(await deploy('shop', web(), ['help', '--json']))).toEqual([]);
  expect(await deploy('shop', web(), ['wbe'], typing('n\n'))).toMatchObject({
    code: 0,
    err: expect.stringContaining('`shoal stack rm wbe`'),
  });
});

it.each([[{ KEY: `\${KEY:-}` }], [[`KEY=\${KEY-}`]], [{ KEY: '$KEY' }]])(
  'a variable in %j that is emptied on purpose gives no finding',
  async (environment) => {
    await deploy('empty', web({ environment }), [], { env: { KEY: 'hush' } });
    const emptied = await deploy('empty', web({ environment }), ['--json'], { env: { KEY: '' } });
    expect([emptied.code, findingsOf(emptied)]).toEqual([0, []]);
  },
);

it('notes a new external network that nothing else has, and refuses it if a name is near', async () => {
  const joining = (folder: string, name: string, ...flags: string[]) =>
    deploy(folder, { ...web({ networks: [name] }), networks: { [name]: { external: true } } }, flags);
  expect(await joining('one', 'backend')).toMatchObject({
    code: 0,
    err: expect.stringMatching(/^note: .*backend/),
  });
  expect(await joining('one', 'backend')).toMatchObject({ code: 0, err: '' });
  const refused = { code: 1, err: expect.stringContaining('backend?') };
  for (const flags of [[], ['--dry-run'], ['--replace-compose']])
    expect(await joining('two', 'bakend', ...flags)).toMatchObject(refused);
  const around = { socket: host.socket, cwd: join(host.dir, 'two') };
  expect(await shoal(['compose', 'run', 'web'], around)).toMatchObject({ err: refused.err });
  expect(await joining('two', 'backend')).toMatchObject({ code: 0, err: '' });
});
