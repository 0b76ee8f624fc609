/**
 * The CA is asked only when every proxy can answer (rule E6). The real orderer runs on a virtual mesh, with a
 * fake CA and fake proxies.
 */
import { execFileSync } from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import {
  type CertificateOrderer,
  orderDueCertificates,
} from '../../../agent/features/domains/acme/orderer.ts';
import type { ProxyStatus } from '../../../agent/features/domains/proxy/proxy.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { challengeWaitFaults } from '../../../protocol/network/domains/challenges.ts';
import { certificateOf } from '../../../protocol/network/domains/documents.ts';
import { acmeOrderOf } from '../../../protocol/network/domains/orders.ts';
import { type ProxyPlan, proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import { cutPower, stallMain } from '../../../sim/machine/host.ts';
import { commandOk, deploy, runFor, serviceSpec, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const ca = { placed: [] as string[], asked: [] as string[], visit(_token: string) {} };

/** The first label of a name serves as the address of its order, and as its token. */
const obtain: CertificateOrderer['obtain'] = async ({ name, order }, steps) => {
  const token = name.split('.')[0]!;
  if (order.url === null) {
    ca.placed.push(token);
    await steps.onOrdered(token);
  }
  await steps.publish(token);
  ca.asked.push(token);
  ca.visit(token);
  const issue = `cat | openssl req -x509 -key /dev/stdin -subj /O=Test -addext subjectAltName=DNS:${name}`;
  return execFileSync('sh', ['-c', issue], { input: order.key, encoding: 'utf8' });
};

const STEP_MS = 1_000;
const NAMES = ['a.test', 'b.test'];
const KINDS = ['slow', 'faulty', 'silent', 'stalled', 'unstartable', 'failed'] as const;

/** The proxy of h2 keeps its configuration from second `from` on, for `seconds`. */
interface Delay {
  kind: (typeof KINDS)[number];
  from: number;
  seconds: number;
}

function statusOf(plan: ProxyPlan | null | undefined, kind: Delay['kind'] | null): ProxyStatus {
  return {
    fault: kind === 'faulty' || kind === 'unstartable' ? 'a fault' : null,
    cannotStart: kind === 'unstartable',
    tokens: plan?.tokens ?? [],
    thumbprint: plan?.thumbprint ?? null,
    image: '',
    sites: (plan?.sites ?? []).map(({ name }) => ({ name, isServed: false, serial: undefined })),
  };
}

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  syncBuiltinESMExports();
});

function startOrders({ kind, from, seconds }: Delay) {
  const mesh = readyMesh(3, { workers: ['h2', 'h3'] });
  const [first, late] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const state = stateOf(first);
  for (const host of ['h2', 'h3'])
    commandOk(mesh, first, { command: 'setHostLabels', host, set: { 'shoal.ingress': 'true' }, remove: [] });
  if (kind === 'failed') cutPower(late);
  if (kind === 'stalled') stallMain(late, (20 + seconds) * 1000);
  if (kind === 'failed' || kind === 'stalled') runFor(mesh, 20_000);
  deploy(mesh, first, serviceSpec('web', 0, { Labels: { 'shoal.host': NAMES.join() } }));
  vi.useFakeTimers({ now: Math.floor(state.wall) });
  vi.spyOn(timers, 'setTimeout').mockImplementation((ms) => new Promise((done) => setTimeout(done, ms)));
  syncBuiltinESMExports();
  let second = 0;
  const isDelayed = () => second >= from && second < from + seconds;
  const serving = mesh.hosts.filter((host) => host !== late || !['failed', 'unstartable'].includes(kind));
  const loaded = new Map<string, ProxyPlan | null>();
  const proxies = () =>
    liveHosts(state).map((host) => {
      if (host === late.id && kind === 'silent' && isDelayed()) return { host, reason: 'no answer' };
      return { host, answer: statusOf(loaded.get(host), host === late.id ? kind : null) };
    });
  const notFound: string[] = [];
  Object.assign(ca, { placed: [], asked: [] });
  ca.visit = (token) => {
    for (const host of serving) {
      const plan = loaded.get(host.id);
      const hasToken = plan?.tokens?.includes(token);
      if (!plan?.thumbprint || !hasToken) notFound.push(host.name);
    }
  };
  const orderer: CertificateOrderer = {
    loop: { read: (query) => query(state), command: first.agent!.loop.command },
    proxies: async () => proxies(),
    obtain,
    challengeDelayMs: 0,
    log() {},
    signal: new AbortController().signal,
  };
  let work: Promise<void> | null = null;
  const isDone = () => NAMES.every((name) => certificateOf(state, name));
  const runUntil = async (end: number) => {
    for (; second < end && !isDone(); second += STEP_MS / 1000) {
      runFor(mesh, STEP_MS);
      for (const host of serving)
        if (host !== late || !isDelayed()) loaded.set(host.id, proxyPlan(stateOf(host)));
      if (work === null)
        work = orderDueCertificates(orderer).then(() => {
          work = null;
        });
      await vi.advanceTimersByTimeAsync(STEP_MS);
    }
  };
  return { state, proxies, notFound, isDone, runUntil };
}

const times = fc.record({ from: fc.nat(4), seconds: fc.integer({ min: 1, max: 120 }) });
const drawnTimes = await Promise.all(
  KINDS.map((_, seed) => fc.sample(fc.noBias(times), { seed, numRuns: 2 })),
);
const delays = KINDS.flatMap((kind, at) => drawnTimes[at]!.map((time) => ({ kind, ...time })));

it.each(delays)('the CA gets no 404 with a proxy that is $kind from $from for $seconds s', async (delay) => {
  const { state, notFound, isDone, runUntil } = startOrders(delay);
  await runUntil(50 + (['failed', 'unstartable'].includes(delay.kind) ? 0 : delay.seconds));
  expect(notFound).toEqual([]);
  expect(isDone()).toBe(true);
  expect(ca.placed.sort()).toEqual(['a', 'b']);
  expect(proxyPlan(state)?.tokens).toEqual([]);
});

it('orders wait side by side, name the late host, and go on after ten minutes', async () => {
  const { state, proxies, isDone, runUntil } = startOrders({ kind: 'slow', from: 0, seconds: 9_999 });
  await runUntil(595);
  expect(ca).toMatchObject({ placed: ['a', 'b'], asked: [] });
  expect(acmeOrderOf(state, 'a.test')).toMatchObject({ tries: 1, breaks: 0, fault: null });
  expect(challengeWaitFaults(state, 'a.test', proxies())).toEqual([expect.stringContaining(' h2')]);
  await runUntil(650);
  expect(isDone()).toBe(true);
});

it('a proxy that is cut off answers all tokens, since the other hosts renew without it', () => {
  const mesh = readyMesh(3);
  split(mesh, mesh.hosts.slice(0, 2), mesh.hosts.slice(2));
  runFor(mesh, 60_000);
  expect(mesh.hosts.map((host) => proxyPlan(stateOf(host))?.answersAllTokens)).toEqual([false, false, true]);
});
