/**
 * Laws of the comparison of a release's answers with those before it (rules C29, C59, E11). Each seed makes
 * 50 sites.
 */
import { expect, it } from 'vitest';
import { createRandom, randomBelow, randomFraction } from '../../protocol/base/random.ts';
import { runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { release } from '../unit/mesh/releases.ts';
import { hostOf } from '../unit/mesh/scenario.ts';
import { type App, type Site, visitedSites } from '../unit/mesh/visited-sites.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 2) }, (_, at) => at + 1);
const SITES = 50;
const ALARMS = ['path-fails', 'requests-fail'];
const OK = { status: 200 };
const ERROR = { status: 500 };

/** `size` is from 0 to 1, and stays the same for a site. */
const GOOD: Record<string, (request: Parameters<App>[0], size: number) => ReturnType<App>> = {
  steady: ({ chance }, size) => (chance < 0.3 * size ? ERROR : OK),
  moved: ({ version }, size) => (version > 1 ? { status: [302, 401, 404, 426][Math.floor(4 * size)]! } : OK),
  slower: ({ version }) => ({ ...OK, ms: version > 1 ? 6_000 : 300 }),
  // An open WebSocket is logged only when it closes, while each plain request gets 400.
  sockets: ({ version, chance }, size) => ({ status: version === 1 && chance < 2 * size - 0.5 ? 101 : 400 }),
  scanned: ({ version, age }, size) => (version > 1 && age < 40 * size ? { ...ERROR, path: '/.env' } : OK),
  mended: ({ version }) => (version === 1 ? ERROR : OK),
  gateway: ({ age }, size) => (age < 50 * size ? { status: 502 } : OK),
};

it.each(SEEDS)('good releases pass: seed %i', (seed) => {
  const random = createRandom(seed);
  const hasDowntime = seed % 2 === 0;
  // A task with a health check only gets requests once its gateway works.
  const names = ['steady', ...Object.keys(GOOD)].filter((name) => !hasDowntime || name !== 'gateway');
  const sites = Array.from({ length: SITES }, (_, at): Site => {
    const name = names[randomBelow(random, names.length)]!;
    const size = randomFraction(random);
    const perSecond = 0.3 * 20 ** randomFraction(random);
    return { domain: `${name}-${at}.test`, perSecond, app: (request) => GOOD[name]!(request, size) };
  });
  const more = hasDowntime ? ({ UpdateConfig: { Order: 'stop-first', Parallelism: 2 } } as const) : {};
  const shop = visitedSites(seed, sites, more);
  shop.visit(150);
  shop.deploy(2, 1, hasDowntime ? 'slow-70' : 'plain');
  const alarms = new Set<string>();
  let published = '';
  const look = (): void => {
    for (const { kind, text, cause } of shop.status().troubles)
      if ([...ALARMS, 'update-stopped'].includes(kind)) alarms.add(`${text}: ${cause}`);
  };
  // Only the alarm of a domain can end before the last look.
  shop.visit(160, () => {
    const failing = String(stateOf(hostOf(shop.mesh, 2)).local.requests.failing.length);
    if (failing !== published) look();
    published = failing;
  });
  look();
  expect([...alarms]).toEqual([]);
});

const redirect = (location: string) => ({ status: 302, location });
const EMPTY = { ...OK, size: 0 };

/** Visitors get the same from both versions of these, or more from the second. */
const ALIKE: (typeof GOOD)[string][] = [
  ({ version }) => ({ ...OK, size: 100 * version }),
  ({ version }) => (version > 1 ? OK : EMPTY),
  ({ version }) => ({ ...(version > 1 ? EMPTY : OK), method: 'HEAD' }),
  ({ version }) => (version > 1 ? { status: 204, size: 0 } : OK),
  ({ version }) => (version > 1 ? { status: 304, size: 0 } : OK),
  ({ chance }, size) => (chance < size ? EMPTY : OK),
  ({ chance }, size) => redirect(chance < size ? '/login' : '/home'),
  ({ chance, version }) => redirect(`/posts/${'a'.repeat(version)}-${'b'.repeat(40 * chance)}`),
  ({ version }) => redirect(version > 1 ? '/login/' : '/login'),
];

it.each(SEEDS)('answers that keep their form get no warning: seed %i', (seed) => {
  const random = createRandom(seed);
  const sites = [...ALIKE, ...ALIKE].map((app, at): Site => {
    const size = randomFraction(random);
    const perSecond = 0.3 * 20 ** randomFraction(random);
    return { domain: `alike-${at}.test`, perSecond, app: (request) => app(request, size) };
  });
  const shop = visitedSites(seed, sites);
  shop.visit(60);
  shop.deploy(2);
  shop.visit(60, () => expect(shop.status().differences).toBeUndefined());
});

it.each(SEEDS)('answers that change their form are named, and fail nothing: seed %i', (seed) => {
  const apps: Record<string, App> = {
    'empty.test': ({ version }) => (version > 1 ? EMPTY : OK),
    'host.test': ({ version }) => redirect(version > 1 ? 'http://localhost/login' : '/login'),
    // Most visitors are signed in, and get the page.
    'path.test': ({ version, chance }) => (chance < 0.7 ? OK : redirect(version > 1 ? '/gone' : '/login')),
  };
  const sites = Object.entries(apps).map(([domain, app]): Site => {
    return { domain, perSecond: 4, app: (request) => (request.path === '/orders/17' ? app(request) : OK) };
  });
  const shop = visitedSites(seed, sites);
  shop.visit(60);
  shop.deploy(2);
  shop.visit(70);
  const { troubles, differences = [] } = shop.status();
  const named = differences.map(({ kind, text }) => `${kind} ${text.split(' ')[1]}`).sort();
  expect(named).toEqual(sites.map(({ domain }) => `changed-answers ${domain}/orders/*`));
  expect(troubles).toEqual([]);
  expect(JSON.stringify(differences)).not.toMatch(/login|gone/);
});

/** Only version 2 answers as `bad` does. */
function released(seed: number, bad: App, perSecond = 4) {
  const app: App = (request) => (request.version === 2 ? bad(request) : OK);
  const site = { domain: 'shop.test', perSecond, app };
  const shop = visitedSites(seed, [site], { UpdateConfig: { FailureAction: 'continue' } });
  shop.visit(60);
  shop.deploy(2);
  shop.visit(70);
  return {
    ...shop,
    site,
    kinds: () =>
      shop
        .status()
        .troubles.map(({ kind }) => kind)
        .sort(),
  };
}

it.each(SEEDS)('a fix ends the alarm without visitors, and another release does not: seed %i', (seed) => {
  const shop = released(seed, () => ERROR, 1 + (seed % 7));
  expect(shop.kinds()).toEqual(ALARMS);
  shop.deploy(2, 2);
  runFor(shop.mesh, 40_000);
  expect(shop.kinds()).toEqual(ALARMS);
  shop.deploy(3, 2);
  expect(shop.kinds()).toEqual([]);
  runFor(shop.mesh, 60_000);
  expect(shop.kinds()).toEqual([]);
});

it('the release of another service ends the alarm once the answers are good', () => {
  const shop = released(1, () => ERROR);
  shop.deploy(2, 2);
  shop.site.app = () => OK;
  shop.visit(10);
  expect(shop.kinds()).toEqual([]);
});

it('an alarm ends ten minutes after its last failure', () => {
  const shop = released(1, () => ERROR);
  runFor(shop.mesh, 540_000);
  expect(shop.kinds()).toEqual(ALARMS);
  runFor(shop.mesh, 70_000);
  expect(shop.kinds()).toEqual([]);
});

it.each<[string, App, string[]]>([
  ['refuses orders', ({ path }) => (path === '/orders/17' ? { status: 403 } : OK), ['changed-answers']],
  ['redirects all', () => ({ status: 302 }), Array(3).fill('changed-answers')],
  ['has a slow page', ({ path }) => ({ ...OK, ms: path === '/' ? 6_000 : 300 }), ['slower-answers']],
  ['fails 15 %', ({ chance }) => (chance < 0.15 ? ERROR : OK), ['more-failures']],
  ['is cached', () => ({ status: 304, ms: 600 }), []],
])('the warnings of a release that %s end with it', (_, bad, kinds) => {
  const shop = released(1, bad);
  expect(shop.status().differences?.map(({ kind }) => kind) ?? []).toEqual(kinds);
  expect(shop.kinds()).toEqual([]);
  shop.deploy(3);
  expect(shop.status().differences).toBeUndefined();
});

it.each<[ReturnType<App>, string]>([
  [{ status: 404 }, 'changed-answers'],
  [{ status: 503 }, 'more-failures'],
  [{ ...OK, ms: 6_000 }, 'slower-answers'],
])('at two requests a second, %j is named within 15 s of the deploy', (answer, kind) => {
  const app: App = ({ version }) => ({ ...(version === 2 ? answer : OK), path: '/orders' });
  const shop = visitedSites(1, [{ domain: 'shop.test', perSecond: 2, app }]);
  shop.visit(15);
  shop.deploy(2);
  shop.visit(15);
  expect(shop.status().differences).toMatchObject([{ kind, subject: { name: 'shop_web' } }]);
});

it('new failures are named although the previous version had few visitors', () => {
  let requests = 0;
  const app: App = ({ version }) => ({
    ...(version === 3 && ++requests % 3 === 0 ? ERROR : OK),
    path: '/item',
  });
  const shop = visitedSites(1, [{ domain: 'shop.test', perSecond: 1, app }]);
  shop.visit(80);
  for (const [version, seconds] of [
    [2, 12],
    [3, 50],
  ] as const) {
    shop.deploy(version);
    runFor(shop.mesh, 70_000);
    shop.visit(seconds);
  }
  expect(shop.status()).toMatchObject({ troubles: [], differences: [{ kind: 'more-failures' }] });
});

it.each([401, 403, 404, 500])('a recovery from %i is named only if it admits more visitors', (status) => {
  const shop = released(1, ({ path }) => (path === '/' ? { status } : OK));
  shop.deploy(3);
  shop.visit(50);
  const kinds = shop.status().differences?.map(({ kind }) => kind);
  expect(kinds).toEqual(status < 404 ? ['changed-answers'] : undefined);
});

it.each([502, 503])('a release that answers only %i is bad after its first minute', (status) => {
  const shop = released(1, () => ({ status }));
  shop.visit(30);
  expect([shop.kinds(), shop.status().hasBadRelease]).toEqual([ALARMS, true]);
});

it('a worker that cannot start hides no failing requests', () => {
  const shop = released(1, () => OK);
  const [worker] = [...shop.state().services.values()].filter(({ name }) => name === 'shop_worker');
  const TaskTemplate = { ...worker!.spec.TaskTemplate, Placement: { Constraints: ['node.labels.gpu==yes'] } };
  release(
    shop.mesh,
    hostOf(shop.mesh, 1),
    [{ ...worker!.spec, Name: 'shop_gpu', TaskTemplate }],
    undefined,
    'shop',
  );
  shop.visit(90);
  shop.site.app = () => ERROR;
  shop.visit(20);
  expect(shop.kinds()).toContain('requests-fail');
});

it('a maintenance page with `watch_requests: false` fails no release', () => {
  const Labels = { 'shoal.host': 'http://shop.test', 'shoal.watch-requests': 'false' };
  const shop = visitedSites(1, [{ domain: 'shop.test', perSecond: 4, app: () => ({ status: 503 }) }], {
    Labels,
  });
  shop.visit(20);
  const { troubles, hasBadRelease } = shop.status();
  expect([troubles.map(({ kind }) => kind), hasBadRelease]).toEqual([['requests-fail'], undefined]);
});
