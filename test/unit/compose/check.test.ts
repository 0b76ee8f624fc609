/** `shoal deploy --check` needs no agent, and refuses what `--dry-run` refuses on a mesh that has all that the file expects. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseRange } from '../../../protocol/base/addresses/range.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { startFakeAgent } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';
import { planOn } from '../../docs/dry-run.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';
import { VARIABLES } from './real/variables.ts';
import { readStructure, STRUCTURES } from './structures/read.ts';

function folderWith(text: string, beside: Record<string, string> = {}): string {
  const parent = mkdtempSync(join(tmpdir(), 'shoal-check-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const folder = join(parent, 'shop');
  for (const [name, content] of Object.entries({ ...beside, 'compose.yaml': text })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

/** No agent listens on this socket, so any request fails the command. */
const check = (cwd: string, flags: string[] = [], env = {}) =>
  shoal(['deploy', '--check', ...flags], { cwd, env, socket: join(cwd, 'none.sock') });

const web = (keys: string, rest = ''): string => `services: {web: {image: nginx, ${keys}}}\n${rest}`;

it.each([[[]], [['web']]])('asks no agent, with the arguments %j', async (args) => {
  const cwd = folderWith(web('volumes: ["data:/data"]', 'volumes: {data: {}}'));
  expect(await check(cwd, args)).toEqual({
    code: 0,
    out: 'compose.yaml is fine: 1 service, 1 volume\nnot checked, since that needs a mesh: images, placement, conflicts with what is deployed\n',
    err: '',
  });
});

it('accepts what only a mesh can tell, and names it', async () => {
  const cwd = folderWith(`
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
    ],
  });
  expect(err).not.toContain('tape');
});

it('gives the notes of the file and of the core', async () => {
  const keys = 'hostname: a$NAME, volumes: ["data:/data"], deploy: {replicas: 2}';
  const { out, err } = await check(folderWith(web(keys, 'volumes: {data: {}}')), ['--json']);
  for (const text of [err, JSON.parse(out).data.notes.join()])
    expect(text).toMatch(/NAME is not set.*each replica has a volume of its own/s);
});

describe('agrees with --dry-run', () => {
  const mesh = readyMesh(3, { range: parseRange('10.208.0.0/12')! });

  /** Returns the message on which both agree, if any. The mesh gets the secrets and configs that the check has not vouched for. */
  async function mistakeOf(cwd: string, flags: string[] = [], env = {}): Promise<string | undefined> {
    const checked = await check(cwd, ['--json', ...flags], env);
    const { data, error } = JSON.parse(checked.out);
    for (const [, kind, name] of (data?.unchecked.join() ?? '').matchAll(
      /external (secret|config) ([^,]+)/g,
    )) {
      const file = { kind, name, bytes: Uint8Array.of(1), isFolder: false };
      commandOk(mesh, hostOf(mesh, 1), { command: 'setFile', file, stack: null });
    }
    const agent = await startFakeAgent({
      'GET /services': () => [],
      'GET /networks': () => [],
      'POST /deploy/local-files': () => ({ notes: [] }),
      'POST /deploy/plan': ({ body }) => planOn(mesh, body),
    });
    onTestFinished(() => agent.close());
    const around = { cwd, env: { ...env, PATH: cwd }, socket: agent.socket };
    const dry = await shoal(['deploy', '--dry-run', '--json', ...flags], around);
    const refusal = JSON.parse(dry.out).error;
    const [, network] = /^network (\S+) asks for encryption, which is off/.exec(refusal?.message) ?? [];
    if (network) expect(data.unchecked).toContain(`encryption of ${network}`);
    else expect(error).toEqual(refusal);
    expect(checked.code).toBe(error ? 1 : 0);
    return error?.message;
  }

  it.each(STRUCTURES)('on structures/%s', async (name) => {
    const { text, env, beside } = readStructure(name);
    await mistakeOf(folderWith(text, beside), [], env);
  });

  const real = join(import.meta.dirname, './real');
  it.each(readdirSync(real).filter((name) => name.endsWith('.yml')))('on real/%s', async (name) => {
    await mistakeOf(real, ['-f', name], VARIABLES);
  });

  const domain = 'labels: {shoal.host: shop.test}';
  const standby = 'volumes: {data: {x-shoal: {copies: 1}}}';
  it.each([
    ['unknown key', web('replicas: 2')],
    ['port 80/tcp belongs to', web('ports: ["80:80"]}, b: {image: nginx, ports: ["80:81"]')],
    ['shop.test belongs to', web(`${domain}}, b: {image: nginx, ${domain}`)],
    ['port 443 is needed', web(`${domain}, ports: ["443:443"]`)],
    ['misspelled', web('labels: {shoal.host: shop.test, shoal.acess: staff}')],
    ['only applies to a bind mount', web('labels: {shoal.socket: read-only}')],
    ['could not fail over', web('volumes: ["data:/a", "/srv/b:/b"]', standby)],
    [
      'bytes',
      web(`environment: {A: ${'a'.repeat(30_000)}, B: ${'b'.repeat(30_000)}, C: ${'c'.repeat(30_000)}}`),
    ],
  ])('on the mistake "%s"', async (words, text) => {
    expect(await mistakeOf(folderWith(text))).toContain(words);
  });
});
