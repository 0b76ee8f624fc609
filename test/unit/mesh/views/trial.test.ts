/**
 * Each bad release fails its deploy or is reported within two minutes, and no good one is (rules C57, C59).
 */

import { expect, it } from 'vitest';
import { WATCH_REQUESTS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { createReleaseTrialWait } from '../../../../protocol/base/wait/trial.ts';
import { listServices } from '../../../../protocol/views/queries/services.ts';
import { die } from '../../../../sim/engine/hands.ts';
import { commandOk } from '../../../../sim/mesh/mesh.ts';
import { fixesText } from '../advice.ts';
import { hostOf } from '../scenario.ts';
import { HANGS, ORDER, REPORT, type Release, Shop } from '../shop-on-trial.ts';

const crashAfter = (seconds: number) => ({ exitMs: seconds * 1_000, exitCode: 1 });
const listening = (seconds: number, ...ports: number[]) => ({ listens: { ports, afterMs: seconds * 1_000 } });
const answering = (path: string, status: number, percent = 100): Release => ({
  answer: (request, { chance }) => (request.includes(path) && chance < percent ? status : 200),
});
const faultsOf = (shop: Shop) => listServices(shop.state).flatMap(({ releaseFault }) => releaseFault ?? []);
const untilReported = (shop: Shop, seconds = 120) => shop.visit(seconds, () => faultsOf(shop).length > 0);

it.each<[string, Release]>([
  ['never listens', { app: listening(1) }],
  ['listens on another port than its file says', { app: listening(1, 9000) }],
  ['has a migration that fails', { migrate: crashAfter(2) }],
  ['crashes after 3 s', { app: crashAfter(3) }],
])('the deploy of a release fails that %s', (_, bad) => {
  expect(new Shop().deploy(bad)).toBe(false);
});

it.each<[string, Release, string]>([
  ['crashes after 25 s', { app: crashAfter(25) }, 'shop_app'],
  ['runs out of memory after 4 min', { app: { ...crashAfter(240), isOutOfMemory: true } }, 'shop_app'],
  ['has a worker that crashes after 20 s', { worker: crashAfter(20) }, 'shop_worker'],
  ['has a worker that crashes after 90 s', { worker: crashAfter(90) }, 'shop_worker'],
  ['fails each order', answering(ORDER, 500), 'shop_app'],
  ['fails 70 % of the orders', answering(ORDER, 500, 70), 'shop_app'],
  [
    'fails each order beside a worker that exits on purpose',
    { ...answering(ORDER, 500), worker: { exitMs: 14_000 } },
    'shop_app',
  ],
  ['hangs at a rare path', answering(REPORT, HANGS), 'shop_app'],
  ['fails the page of each item', answering('/items/', 500), 'shop_app'],
  ['fails everything after 3 min', { answer: (_, { seconds }) => (seconds > 180 ? 503 : 200) }, 'shop_app'],
])('a release is reported that %s', (_, bad, culprit) => {
  const shop = new Shop();
  shop.deploy(bad);
  untilReported(shop, 600);
  expect(shop.status.troubles).toContainEqual(
    expect.objectContaining({
      text: expect.stringContaining(`version 2 of ${culprit}`),
      fixes: expect.arrayContaining([expect.objectContaining({ command: 'shoal rollback shop' })]),
    }),
  );
  const { now } = shop.mesh.world;
  // The rare path gets a request every 11 s, and needs up to twelve of them, depending on when the release
  // begins.
  expect(now - (shop.firstFailureAt ?? now)).toBeLessThan(135_000);
  expect(shop.deploy(bad)).toBe(false);
  expect(shop.deploy({})).toBe(true);
  expect(faultsOf(shop)).toEqual([]);
});

function killWorker({ mesh }: Shop): void {
  for (const { engine } of mesh.hosts)
    for (const [name, { plan, seen }] of engine.containers)
      if (plan.image.startsWith('worker') && seen.state === 'running') die(engine, name, 1);
}

function loseDatabase(shop: Shop): void {
  const scale = (replicas: number) =>
    commandOk(shop.mesh, hostOf(shop.mesh, 1), {
      command: 'update',
      service: 'shop_db',
      change: { replicas },
    });
  scale(0);
  for (let time = 0; time < 3; time++) {
    shop.visit(20);
    killWorker(shop);
  }
  scale(1);
}

it.each<[string, Release, Release?, ((shop: Shop) => void)?]>([
  ['only has new code', {}],
  ['needs 90 s to start', { app: listening(90, 8000) }],
  ['has another port', { port: 9000 }],
  ['has removed a path', answering(REPORT, 404)],
  ['always fails 1 % of its requests', answering('/', 500, 1), answering('/', 500, 1)],
  ['fails a path that failed before', answering(REPORT, 500), answering(REPORT, 500)],
  ['mends a failing path', {}, answering(ORDER, 500)],
  ['has a worker that exits with 0 every 30 s', { worker: { exitMs: 30_000 } }],
  ['migrates for 100 s', { migrate: { exitMs: 100_000 } }],
  ['updates its database too', { db: 2 }],
  ['has turned the watch off', { ...answering(REPORT, 500), labels: { [WATCH_REQUESTS_LABEL]: 'false' } }],
  ['crashes once', {}, {}, killWorker],
  ['loses its database for a minute', {}, {}, loseDatabase],
])('a release is good that %s', (_, good, before, accident) => {
  const shop = new Shop(before);
  expect(shop.deploy(good)).toBe(true);
  shop.visit(40);
  accident?.(shop);
  // A fault would last for ten minutes, so one look at the end finds it.
  shop.visit(before && !accident ? 550 : 130);
  expect(faultsOf(shop)).toEqual([]);
  shop.visit(5, () => shop.status.isWell);
  expect(shop.status.troubles).toEqual([]);
});

it('the errors of a bad release do not excuse the next one, and nothing rolls back by itself', () => {
  const shop = new Shop();
  shop.deploy(answering(ORDER, 500));
  shop.visit(700);
  expect(faultsOf(shop)).toEqual([expect.stringContaining('version 2')]);
  shop.deploy(answering(ORDER, 500));
  untilReported(shop);
  expect(faultsOf(shop)).toEqual([expect.stringContaining('version 3')]);
  expect(fixesText(shop.status.troubles[0])).toContain('`shoal rollback shop_app --to 1`');
  commandOk(shop.mesh, hostOf(shop.mesh, 1), { command: 'rollback', service: 'shop_app', to: 1 });
  shop.visit(100);
  expect(shop.status.troubles).toEqual([]);
});

it('the problem ends after ten good minutes', () => {
  const shop = new Shop();
  shop.deploy({ answer: (request, { seconds }) => (request === ORDER && seconds < 90 ? 500 : 200) });
  shop.visit(600);
  expect(shop.status.troubles).toMatchObject([{ kind: 'path-fails' }]);
  // The requests succeed by now, so the problem must say when they failed.
  expect(shop.status.troubles[0]?.cause).toMatch(/^at \d\d:\d\d UTC, /);
  shop.visit(120);
  expect(shop.status.troubles).toEqual([]);
});

it('a wait for the trial lasts until its end, and later failures are not held against the release', () => {
  const shop = new Shop();
  shop.deploy({ answer: (request, { seconds }) => (request === ORDER && seconds > 640 ? 500 : 200) });
  const isOver = createReleaseTrialWait();
  shop.visit(570);
  expect(isOver(shop.mesh.world.now, shop.status)).toBe(false);
  shop.visit(40);
  expect(isOver(shop.mesh.world.now, shop.status)).toBe(true);
  shop.visit(180);
  expect(shop.status.troubles).toEqual([]);
});
