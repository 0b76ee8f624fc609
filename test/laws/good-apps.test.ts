/**
 * Law: the agent's probe passes every good application, and stops those that serve no visitor (rules C31,
 * C57, E24).
 */

import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { joinedAndCheckFromLabels } from '../../agent/drivers/engine/owner.ts';
import { findPreTrafficFault, repeatPreTrafficCheck } from '../../agent/features/checks/first-visit.ts';
import { type HealthFinding, startHealthWatch } from '../../agent/features/checks/watches.ts';
import { probeServedFrontPages } from '../../agent/features/domains/visit.ts';
import { containerCheckPlan } from '../../protocol/views/queries/checks.ts';
import { servedDomainPages } from '../../protocol/views/queries/front-pages.ts';
import type { PreTrafficCheck } from '../../protocol/views/queries/pre-traffic-check.ts';
import { runFor } from '../../sim/mesh/mesh.ts';
import { deploying, spec, usersMesh } from '../unit/mesh/users.ts';

type Reply = [status: number, headers?: Record<string, string>];
type App = (request: IncomingMessage) => Reply;

const address = '127.0.0.1';
const numRuns = Number(process.env['LAW_RUNS'] ?? 100);
const to = (location: string, more = {}): Reply => [302, { location, ...more }];

const FRONTS = {
  page: () => [200],
  api: () => [404],
  password: () => [401],
  forbidden: () => [403],
  upgrade: () => [426],
  maintenance: () => [503],
  sockets: () => [400],
  login: ({ url }) => (url === '/login' ? [200] : to('/login')),
  cookie: ({ headers }) =>
    headers.cookie === 'seen=1' ? [200] : to('/', { 'set-cookie': 'seen=1; Path=/' }),
  otherName: () => to('https://sso.test/'),
  otherService: () => to('/auth/start'),
} satisfies Record<string, App>;

const TRAITS = fc.record({
  front: fc.constantFrom(...(Object.keys(FRONTS) as (keyof typeof FRONTS)[])),
  allows: fc.constantFrom('any name', 'its domain', 'localhost too', 'its check only as localhost'),
  refusal: fc.constantFrom(400, 403, 404, 421),
  needsHttps: fc.boolean(),
});
type Traits = typeof TRAITS extends fc.Arbitrary<infer T> ? T : never;

function appOf({ front, allows, refusal, needsHttps }: Traits, health = 200, page: App = FRONTS[front]): App {
  return (request) => {
    const { url, headers } = request;
    const isLocal = headers.host!.startsWith('localhost');
    if (url === '/up' && allows === 'its check only as localhost') return [isLocal ? health : refusal];
    const isAllowed =
      headers.host === 'a.test' || allows === 'any name' || (isLocal && allows !== 'its domain');
    if (!isAllowed) return [refusal];
    if (needsHttps && headers['x-forwarded-proto'] !== 'https') return to(`https://${headers.host}${url}`);
    return url === '/up' ? [health] : page(request);
  };
}

/** The old version and the new one. */
let apps: App[] = [];
const servers = [0, 1].map((at) =>
  createServer((request, response) => response.writeHead(...apps[at]!(request)).end()),
);
const portOf = (at: number): number => (servers[at]!.address() as AddressInfo).port;
const { mesh, tell, state, held } = usersMesh(1);

beforeAll(async () => {
  await Promise.all(servers.map((server) => once(server.listen(0, address), 'listening')));
  const Labels = { 'shoal.host': `a.test:${portOf(1)}` };
  const auth = spec('s_auth', {}, { Labels: { 'shoal.host': 'a.test/auth' } });
  expect(tell(deploying('s', [spec('s_web', { Labels: { 'shoal.check': '/up' } }, { Labels }), auth]))).toBe(
    '',
  );
  runFor(mesh, 10_000);
});
afterAll(() => {
  for (const server of servers) server.close();
});

async function findingOf(isAwaited: (found: HealthFinding) => boolean, labels?: Record<string, string>) {
  const { seen, plan } = [...mesh.hosts[0]!.engine.containers.values()].find(
    (one) => one.plan.labels['shoal.check'],
  )!;
  const healthcheck = { StartPeriod: 1, Interval: 1e6, Retries: 1 };
  const container = { ...seen, ...joinedAndCheckFromLabels(labels ?? plan.labels), address, healthcheck };
  const checked = () => ({ ...containerCheckPlan(state(), container)!, wasHealthy: false });
  const stop = new AbortController();
  const found = await new Promise<HealthFinding>((resolve) =>
    startHealthWatch({
      container,
      checked,
      isPaused: () => false,
      signal: stop.signal,
      tell: (one) => isAwaited(one) && resolve(one),
    }),
  );
  stop.abort();
  return found;
}

const healthOf = async (labels?: Record<string, string>) => (await findingOf(() => true, labels)).health;

const servedBy = (at: number) =>
  servedDomainPages(state(), held('s_web')!).map((page) => ({
    ...page,
    serving: [`${address}:${portOf(at)}`],
  }));
const visitOf = (warmUpMs: number) => ({
  address,
  pages: servedBy(0),
  signIns: [],
  warmUpMs,
  silentMs: 0,
  workingPorts: [],
});
const faultText = async (visit: PreTrafficCheck) => (await findPreTrafficFault(visit))?.text ?? null;

async function released(old: App, next: App) {
  apps = [old, next];
  return {
    health: await healthOf(),
    update: await faultText(visitOf(0)),
    firstDeploy: (await probeServedFrontPages(servedBy(1)))[0]!.fault,
  };
}

it('good releases pass', () =>
  fc.assert(
    fc.property(TRAITS, TRAITS, async (old, next) => {
      fc.pre(next.front !== 'sockets' || ['sockets', 'upgrade'].includes(old.front));
      const found = await released(appOf(old), appOf(next));
      expect(found).toEqual({ health: 'healthy', update: null, firstDeploy: null });
    }),
    { numRuns, seed: 1 },
  ));

it('a failing health path fails the check', () =>
  fc.assert(
    fc.property(TRAITS, async (traits) => {
      expect(await released(appOf(traits), appOf(traits, 500))).toMatchObject({ health: 'unhealthy' });
    }),
    { numRuns: 20, seed: 1 },
  ));

it('a loop of any length is stopped', () =>
  fc.assert(
    fc.property(TRAITS, fc.integer({ min: 1, max: 4 }), async (traits, length) => {
      const loop: App = ({ url = '' }) => to(`https://a.test/${'x'.repeat(url.length % length)}`);
      const found = await released(FRONTS.page, appOf(traits, 200, loop));
      expect(found).toEqual({
        health: 'healthy',
        update: expect.any(String),
        firstDeploy: expect.any(String),
      });
    }),
    { numRuns: 8, seed: 1 },
  ));

it('a container of release 0.5 keeps its request', async () => {
  apps[1] = appOf({ front: 'page', allows: 'any name', refusal: 400, needsHttps: true }, 500);
  expect(await healthOf({ 'shoal.check': `${portOf(1)}/up` })).toBe('healthy');
});

it('status 500 stops a release only if the old version works', () =>
  fc.assert(
    fc.property(TRAITS, fc.constantFrom(200, 404, 500, 503), async (traits, before) => {
      apps = [before, 500].map((status) => appOf(traits, 200, () => [status]));
      const fault = await faultText(visitOf(0));
      expect(fault).toEqual(
        before < 500 ? expect.stringMatching(/status 500.*migration.*compose run/) : null,
      );
    }),
    { numRuns: 30, seed: 1 },
  ));

it.each([
  [600_000, null],
  [0, expect.stringContaining('status 500')],
])(
  'four answers with status 500 are judged by a warm-up of %i ms',
  { timeout: 60_000 },
  async (warmUpMs, first) => {
    let requests = 0;
    apps = [FRONTS.page, () => [++requests > 4 ? 200 : 500]];
    const stop = new AbortController();
    const told = await new Promise((tell) =>
      repeatPreTrafficCheck(() => visitOf(warmUpMs), stop.signal, tell),
    );
    stop.abort();
    expect(told).toEqual(first);
  },
);

it('a failing check reports its latest result', async () => {
  let requests = 0;
  apps[1] = () => [++requests < 5 ? 503 : requests < 50 ? 404 : 200];
  expect(await findingOf(({ probe }) => !probe?.endsWith('503'))).toEqual({
    health: 'unhealthy',
    probe: expect.stringMatching(/404$/),
    isCheckRefused: true,
  });
});

it('a rejected version answers for status 500 even if the old one does not work', async () => {
  apps = [() => [500], () => [500]];
  expect(await faultText({ ...visitOf(0), isRetry: true })).toContain('status 500');
});
