/** The ordinary uses that could suffer when a release is blamed only for its own answers (rules C29, E30). */
import { describe, expect, it } from 'vitest';
import { BACKEND_PORTS, portSharesOf } from '../../../../protocol/network/overlay/backends.ts';
import { type Setup, Shop } from '../../../laws/blame/shop.ts';
import { playUpdate } from '../../../laws/blame/update.ts';

const USUAL: Setup = { seed: 1, replicas: 3, perSecond: 10 };
const shopWith = (more: Partial<Setup>): Shop => new Shop({ ...USUAL, ...more });

const SHOPS: [string, Partial<Setup>][] = [
  ['three replicas', {}],
  ['one replica', { replicas: 1 }],
  ['one replica whose errors take five seconds', { replicas: 1, errorMs: 5_000 }],
  ['few visitors', { replicas: 2, perSecond: 2 }],
  ['sticky sessions', { isSticky: true }],
  ['replicas that stop first', { stopsFirst: true }],
  ['no overlay network', { lacksOverlay: true }],
  ['a worker', { hasWorker: true }],
];

describe.each(SHOPS)('with %s', (_, more) => {
  it('a bad release is stopped as early as by a proxy that cannot tell the releases apart', () => {
    const seeing = playUpdate(shopWith(more), { old: 0, next: 1 });
    const blind = playUpdate(shopWith({ ...more, isBlind: true }), { old: 0, next: 1 });
    expect(seeing).toMatchObject({ blamed: expect.arrayContaining(['web']), serving: [1] });
    expect(seeing.seconds).toBeLessThanOrEqual(blind.seconds);
    expect(seeing.failedByNew).toBeLessThanOrEqual(blind.failedByNew);
  });

  it('a good release replaces old tasks that fail', () => {
    expect(playUpdate(shopWith(more), { old: 1, next: 0 })).toMatchObject({ blamed: [], serving: [2] });
  });
});

it.each([1, 2, 3, 4, 5])('the usual errors of the old task do not delay a verdict, with seed %i', (seed) => {
  const [seeing, blind] = [false, true].map((isBlind) => {
    const shop = shopWith({ seed, replicas: 1, isBlind });
    shop.flaws.set(1, 0.02);
    shop.visit(30);
    return playUpdate(shop, { old: 0.02, next: 0.4 });
  });
  expect(seeing).toMatchObject({ blamed: ['web'], seconds: blind?.seconds });
});

it.each<[string, Partial<Setup>]>([
  ['behind another service', { hasFront: true }],
  ['at a proxy that still has the configuration of 0.8', { isBlind: true }],
])('a bad release is stopped %s', (_, more) => {
  expect(playUpdate(shopWith(more), { old: 0, next: 1 })).toMatchObject({ blamed: ['web'], serving: [1] });
});

it("a worker is not blamed for the answers of another service's bad release", () => {
  expect(playUpdate(shopWith({ hasWorker: true }), { old: 0, next: 1 }).blamed).toEqual(['web']);
});

it.each([1, 2])('with %i replicas, a second bad release gives its requests to the good one', (replicas) => {
  const shop = shopWith({ replicas });
  playUpdate(shop, { old: 0, next: 1 });
  const { blamed, serving, visits } = playUpdate(shop, { old: 0, next: 1 }, 3);
  expect([blamed, serving]).toEqual([['web'], [1]]);
  expect(visits.filter(({ version }) => version === 2)).toEqual([]);
});

it.each([
  [2, 2],
  [10, 10],
  [10, 20],
])(
  'an outage that begins during the update fails no release, at %i requests a second, after %i to new tasks',
  (rate, after) => {
    const outage = { old: 1, next: 1, after };
    const shop = shopWith({ replicas: 5, perSecond: rate });
    expect(playUpdate(shop, outage)).toMatchObject({ blamed: [], serving: [2] });
  },
);

it('each release gets its share of the ports, and never waits long for its turn', () => {
  for (let tasks = 2; tasks <= 40; tasks++)
    for (let fresh = 1; fresh < tasks; fresh++) {
      const ends = Array.from({ length: tasks }, (_, at) => `10.0.0.${at}:80`);
      const generations = Object.fromEntries(ends.map((end, at) => [end, at < fresh ? '2' : '1']));
      const shares = portSharesOf(ends, generations);
      expect(shares.map(({ to }) => to)).toEqual([ends.slice(0, fresh), ends.slice(fresh)]);
      expect(shares.flatMap(({ ports }) => ports).sort((a, b) => a - b)).toEqual(BACKEND_PORTS);
      for (const { ports, to } of shares) {
        expect(Math.abs(ports.length - (BACKEND_PORTS.length * to.length) / tasks)).toBeLessThan(1);
        const turns = ports.map((port) => BACKEND_PORTS.indexOf(port));
        const gaps = turns.slice(1).map((turn, at) => turn - turns[at]!);
        expect(Math.max(0, ...gaps)).toBeLessThanOrEqual(Math.ceil(BACKEND_PORTS.length / ports.length));
      }
    }
});
