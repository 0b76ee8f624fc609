/**
 * The law of the two families: with equal defaults, `shoal X` and `shoal compose X` send the same requests.
 */

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { DEFAULTS, type Default } from '../../../cli/actions/defaults.ts';
import { startFakeAgent } from '../../cli/fake-agent.ts';
import { on, shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 2) }, (_, at) => at + 1);
const ROWS = Object.values(DEFAULTS).flatMap((rows) => Object.values<Default>(rows));
const NAMES = ['app', 'cache', 'db'];

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

/** Writes a project, and returns a subfolder of it. */
function subfolderOf(services: object): string {
  const root = mkdtempSync(join(host.dir, 'project-'));
  writeFileSync(join(root, 'compose.yaml'), JSON.stringify({ services }));
  mkdirSync(join(root, 'conf'));
  writeFileSync(join(root, 'conf/a'), 'old');
  return join(root, 'conf');
}

/** Runs a command, and records its requests. Questions that only look up names or poll are left out. */
async function record(cwd: string, stack: string, line: string) {
  const sent: string[] = [];
  let awaitsOld = false;
  const server = createServer(async (asked, response) => {
    const { method, url: path = '', headers } = asked;
    const body = await text(asked);
    const isLogs = path.includes('/logs');
    // A plan may repeat the deployed services, whose ids differ between stacks.
    const isChange = method !== 'GET' && !path.includes('/deploy/');
    if (isChange || isLogs) sent.push(`${decodeURIComponent(path)} ${body}`.replaceAll(stack, 'STACK'));
    awaitsOld ||= path.includes('/stopping/');
    if (isLogs) response.end('{"task":"a.1","host":"h1","stream":"stderr","line":"LOGGED"}\n');
    else
      request({ socketPath: host.socket, method, path, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
      ).end(body);
  });
  const socket = join(host.dir, `${stack}.sock`);
  await once(server.listen(socket), 'listening');
  const { code, out } = await shoal(line.split(' '), { socket, cwd, env: { COMPOSE_PROJECT_NAME: stack } });
  await once(server.close(), 'close');
  return { code, sent, awaitsOld, isMerged: out.includes('LOGGED') };
}

const switches = (length: number) => fc.array(fc.boolean(), { minLength: length, maxLength: length });

const story = fc.record({
  values: switches(ROWS.length),
  order: fc.shuffledSubarray(NAMES, { minLength: NAMES.length }),
  restarts: switches(NAMES.length),
  steps: fc.shuffledSubarray(['stop', 'start', 'restart', 'restart', 'logs', 'deploy', 'edit'], {
    minLength: 7,
  }),
  targets: fc.array(fc.subarray(NAMES, { minLength: 1 }), { minLength: 7, maxLength: 7 }),
});

function setBoth(row: Default, value: boolean): void {
  const before = { ...row };
  onTestFinished(() => void Object.assign(row, before));
  Object.assign(row, { shoal: value, compose: value });
}

it.each(SEEDS)('both families agree, with seed %i', { timeout: 120_000 }, async (seed) => {
  const { values, order, restarts, steps, targets } = (
    await fc.sample(fc.noBias(story), { seed, numRuns: 1 })
  )[0]!;
  for (const [at, row] of [...new Set(ROWS)].entries()) setBoth(row, values[at]!);
  const services = order.map((name, at) => {
    const needs =
      at === 0 ? {} : { [order[at - 1]!]: { condition: 'service_started', restart: restarts[at] } };
    return [name, { image: 'x', depends_on: needs, volumes: ['./conf:/conf:ro'] }];
  });
  const cwd = subfolderOf({ ...Object.fromEntries(services), tool: { image: 'x', profiles: ['tools'] } });
  const [own, twin] = [`one${seed}x`, `two${seed}x`];
  async function compare(ownLine: string, composeLine: string): Promise<number> {
    const [a, b] = await Promise.all([
      record(cwd, own, ownLine),
      record(cwd, twin, `compose ${composeLine}`),
    ]);
    expect(a, ownLine).toEqual(b);
    return a.code;
  }
  expect(await compare('deploy --prune', 'up -d --remove-orphans')).toBe(0);
  for (const [at, step] of steps.entries()) {
    const names = targets[at]!;
    const inFull = names.map((name) => `${own}_${name}`).join(' ');
    if (step === 'edit') writeFileSync(join(cwd, 'a'), 'new');
    else if (step === 'deploy') await compare(`deploy --only ${names[0]}`, `up -d ${names[0]}`);
    else await compare(`${step} ${inFull}`, `${step} ${names.join(' ')}`);
  }
  await shoal(['stack', 'rm', own, twin], { socket: host.socket });
});

it('`restart STACK` follows depends_on, and `logs` without a name shows the project', async () => {
  const cwd = subfolderOf({ app: { image: 'x', depends_on: ['db'] }, db: { image: 'x' } });
  expect(await record(join(cwd, '..'), 'shop', 'deploy --monitor 0')).toMatchObject({ code: 0 });
  const { sent } = await record(cwd, 'shop', 'restart shop');
  expect(sent.join().match(/STACK_\w+/g)).toEqual(['STACK_db', 'STACK_app']);
  expect((await record(cwd, 'shop', 'logs')).sent).toEqual([expect.stringContaining('/stack:STACK/logs')]);
  expect((await record(cwd, 'shop', 'logs --host h1')).sent).toEqual([
    expect.stringContaining('/host:h1/logs'),
  ]);
});

it.each(['stack', 'service'])('`%s rm` names the domains and access rules that it drops', async (kind) => {
  const removal = { removed: ['shop_web'], domains: [{ domain: 'added.test', accessRule: 'staff' }] };
  const agent = await startFakeAgent({
    'DELETE /stacks/:stack': () => removal,
    'DELETE /services/:service': () => removal,
  });
  onTestFinished(agent.close);
  expect((await on(agent, kind, 'rm', 'shop')).out).toMatch(/history.*added\.test.*staff/s);
  expect(JSON.parse((await on(agent, kind, 'rm', 'shop', '--json')).out).data).toMatchObject(removal);
});
