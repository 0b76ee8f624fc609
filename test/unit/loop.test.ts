import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { coalesceEffects } from '../../agent/loop/batch.ts';
import { createLoop, type Drivers, type Loop } from '../../agent/loop/loop.ts';
import { defaultCoreConfig } from '../../protocol/base/config.ts';
import type { Effect } from '../../protocol/base/effect.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../../sim/machine/crypto.ts';

const WALL_MS = 1_772_323_200_000;

/** Drivers whose turns and timers run only when the test runs them. */
function world(): { drivers: Drivers; turns: (() => void)[]; timers: (() => void)[]; fill: () => void } {
  const turns: (() => void)[] = [];
  const timers: (() => void)[] = [];
  let refusal: string | null = null;
  const nothing = (): void => undefined;
  const drivers: Drivers = {
    now: () => 1_000,
    wall: () => WALL_MS,
    after: (_ms, run) => void timers.push(run),
    soon: (run) => void turns.push(run),
    persist: (_batch, done) => done(refusal),
    reload: (done) => done({ rows: [], meta: { epoch: 1, seq: 0, hlc: 0 } }),
    send: nothing,
    broadcast: nothing,
    links: nothing,
    drop: nothing,
    seek: nothing,
    dial: nothing,
    heartbeat: nothing,
    engine: nothing,
    probe: nothing,
    network: () => undefined,
    zone: nothing,
    duty: nothing,
    quit: nothing,
    event: nothing,
    log: nothing,
  };
  const fill = (): void => {
    refusal = 'full';
  };
  return { drivers, turns, timers, fill };
}

function loopOf(drivers: Drivers): Loop {
  const identity = {
    self: hostIdOf('a'),
    mesh: MESH,
    role: 'operator' as const,
    chain: chainOf('a', 'operator', WALL_MS),
  };
  const facts = {
    name: 'a',
    address: '10.0.0.1',
    port: 7946,
    labels: {},
    boot: 'a-boot',
    version: '0.1.0',
    nonce: 'n1',
  };
  const restored = { identity, facts, rows: [], meta: { epoch: 1, seq: 0, hlc: 0 }, seed: 1 };
  return createLoop(defaultCoreConfig(), restored, createCrypto('a'), drivers);
}

it('a reloaded core gets no timers of the core before it', () => {
  const { drivers, turns, timers, fill } = world();
  const loop = loopOf(drivers);
  const runTurns = (): void => {
    for (const turn of turns.splice(0)) turn();
  };
  loop.post({ kind: 'start' });
  runTurns();
  const old = timers.splice(0);
  fill();
  loop.command({ command: 'setHostLabels', host: 'a', set: { disk: 'b' }, remove: [] }, () => undefined);
  runTurns();
  runTurns();
  expect(timers.length).toBeGreaterThan(0);
  for (const run of old) run();
  expect(turns).toEqual([]);
  for (const run of timers.splice(0)) run();
  expect(turns.length).toBeGreaterThan(0);
});

it('messages that come before the start wait for it', () => {
  const { drivers, turns } = world();
  const loop = loopOf(drivers);
  loop.post({ kind: 'peerUp', host: hostIdOf('b') });
  expect(turns).toEqual([]);
  loop.post({ kind: 'start' });
  for (const turn of turns.splice(0)) turn();
  expect(loop.read(({ gossip, membership }) => [gossip.peers.size, membership.incarnation])).toEqual([1, 1]);
});

it('a command that makes the core fail is answered as a fault, not as a full disk', () => {
  const { drivers, turns } = world();
  const loop = loopOf(drivers);
  loop.post({ kind: 'start' });
  for (const turn of turns.splice(0)) turn();
  const answers: unknown[] = [];
  loop.command({ command: 'scale', service: null as never, replicas: 1 }, (result) => answers.push(result));
  for (const turn of turns.splice(0)) turn();
  expect(answers).toMatchObject([{ ok: false, failure: { code: 'INTERNAL' } }]);
});

it.each([30, 70, 500])(
  'with steps of %i ms, turns stay short and no new share is given before the last',
  (stepMs) => {
    const { drivers, turns } = world();
    let now = 1_000;
    const tokens: number[] = [];
    const sharesAt: number[] = [];
    const loop = loopOf({
      ...drivers,
      now: () => now,
      // Each step reads this clock once.
      wall: () => {
        now += stepMs;
        return WALL_MS + now;
      },
      send: (_to, message) => void (message.type === 'pong' && tokens.push(message.token)),
      turned: () => void sharesAt.push(tokens.length),
    });
    loop.post({ kind: 'start' });
    const pings = Array.from({ length: 40 }, (_, token) => token);
    for (const token of pings)
      loop.post({ kind: 'message', from: hostIdOf('b'), message: { type: 'ping', token } });
    for (const turn of turns) {
      const from = now;
      turn();
      expect(now - from).toBeLessThan(200 + stepMs);
    }
    expect(tokens).toEqual(pings);
    expect(sharesAt).toEqual([pings.length]);
  },
);

it('the one DNS update of a turn gives the same zone as those of its steps', async () => {
  const id = fc.constantFrom('a', 'b', 'c');
  const service = fc.record({ id, name: fc.string(), fullName: id, tasks: fc.constant([]) });
  const delta = fc.record(
    { serial: fc.nat(), services: fc.array(fc.tuple(id, fc.option(service))), flat: fc.array(fc.nat()) },
    { requiredKeys: ['serial', 'services'] },
  );
  const zoneAfter = (effects: Effect[]): Record<string, unknown> => {
    const zone: Record<string, unknown> = {};
    for (const effect of effects) {
      if (effect.kind !== 'zone') continue;
      zone.serial = effect.delta.serial;
      if (effect.delta.flat) zone.flat = effect.delta.flat;
      for (const [key, value] of effect.delta.services) zone[key] = value;
    }
    return zone;
  };
  const law = fc.property(fc.array(delta, { minLength: 1 }), (deltas) => {
    const effects = deltas.map((one) => ({ kind: 'zone', delta: one }) as unknown as Effect);
    const joined = coalesceEffects([{ kind: 'drop', host: 'b' }, ...effects]);
    expect(joined.map(({ kind }) => kind)).toEqual(['zone', 'drop']);
    expect(zoneAfter(joined)).toEqual(zoneAfter(effects));
  });
  await fc.assert(law, { seed: 1 });
});
