/**
 * Bids wait no longer than they must, and long enough (rules C6, C15). The meshes are too large for all hosts
 * to be linked. Each seed is played with today's waits and with those of 0.8. `SHOAL_TEST_SEEDS` sets the
 * number of seeds.
 */
import { describe, expect, it, vi } from 'vitest';
import { ownClaim } from '../../protocol/auction/claims/write.ts';
import { createRandom, hash32, randomBelow } from '../../protocol/base/random.ts';
import { slotService } from '../../protocol/base/slot.ts';
import { isConfirmedBy } from '../../protocol/gossip/bid-delay.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower, type Host, stallMain } from '../../sim/machine/host.ts';
import {
  alive,
  command,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../sim/mesh/mesh.ts';
import { dial } from '../../sim/network/connections.ts';
import { isOpenBothWays } from '../../sim/network/paths.ts';
import { createCrowd } from '../../sim/run/overload.ts';

const rules = vi.hoisted(() => ({ areOld: false }));

vi.mock('../../protocol/gossip/bid-delay.ts', async (original) => {
  const real = await original<typeof import('../../protocol/gossip/bid-delay.ts')>();
  const old: Partial<typeof real> = {
    // No sample grows old.
    onFloodConfirmed(state, from, stored) {
      for (const sample of state.gossip.storeTimes) sample.at = state.now;
      real.onFloodConfirmed(state, from, stored);
    },
    // A new link is sent no bids.
    isUnconfirmedBy: () => false,
    earliestBidDelayEnd: (state, row, hosts) =>
      hosts.every((host) => host === state.self || real.isConfirmedBy(state, row, host))
        ? real.earliestBidDelayEnd(state, row, hosts)
        : Number.POSITIVE_INFINITY,
    repeatedBidDelayMs: (delayMs) => delayMs,
  };
  const chosen = Object.keys(real).map((name) => {
    const call = (...args: unknown[]): unknown =>
      ((rules.areOld && Reflect.get(old, name)) || Reflect.get(real, name))(...args);
    return [name, call];
  });
  return Object.fromEntries(chosen);
});

const SEEDS = Array.from({ length: Number(process.env.SHOAL_TEST_SEEDS ?? 3) }, (_, at) => at + 1);
const STEP_MS = 50;
/** Far above any round trip and stall of these runs, and below the timeout of slow hosts. */
const MAX_WAIT_MS = 6_000;

interface Run {
  mesh: Mesh;
  draw(least: number, most: number): number;
  /** since when a bid has waited only for rivals that it can reach, by host and claim */
  waits: Map<string, number>;
  longWaits: Set<string>;
  /** starts of a slot that has started before */
  secondStarts: { tasks: number; jobs: number };
}

const reaches = ({ net }: Mesh, host: Host, other: Host): boolean =>
  other.hasPower && isOpenBothWays(net.paths, host.id, other.id);

function countSecondStarts({ mesh, secondStarts }: Run): void {
  const starters = new Map<string, Host[]>();
  for (const host of mesh.hosts)
    host.tap = {
      persist: () => undefined,
      engine(op) {
        if (op.op !== 'start') return;
        const { claim } = op.container;
        const earlier = starters.get(claim) ?? [];
        starters.set(claim, [...earlier, host]);
        const state = stateOf(host);
        // A task is meant to start again if its host has offered it to this one, or counts as failed.
        if (state.local.work.get(claim)?.reasons?.movedFrom) return;
        const live = earlier.filter(({ id }) => hostState(state, id) !== 'failed');
        if (live.length === 0) return;
        // The stand-in from a partition has ended with the heal, and now the task's own host has failed.
        const isRunning = ({ engine }: Host): boolean => running(engine).some((one) => one.claim === claim);
        if (live.length < earlier.length && !live.some(isRunning)) return;
        const isJob = state.services.get(slotService(claim))?.spec.Mode?.ReplicatedJob;
        secondStarts[isJob ? 'jobs' : 'tasks'] += 1;
      },
    };
}

function noteWaits(run: Run): void {
  const { mesh, waits: before } = run;
  run.waits = new Map();
  for (const host of alive(mesh)) {
    const state = stateOf(host);
    for (const [claim, work] of state.local.work) {
      const bid = work.phase === 'delaying' && ownClaim(state, work);
      if (!bid) continue;
      const awaited = mesh.hosts.filter(
        ({ id }) =>
          work.awaitedRivals?.includes(id) &&
          state.gossip.peers.has(id) &&
          !isConfirmedBy(state, bid.row, id),
      );
      if (awaited.length === 0 || !awaited.every((rival) => reaches(mesh, host, rival))) continue;
      const key = `${host.name} ${claim}`;
      const since = before.get(key) ?? mesh.world.now;
      run.waits.set(key, since);
      if (mesh.world.now - since > MAX_WAIT_MS) run.longWaits.add(key);
    }
  }
}

/** `isUnsteady`: hosts connect on demand meanwhile, as for `shoal logs`, and their loops stall briefly. */
function pass(run: Run, ms: number, isUnsteady = false): void {
  const { mesh, draw } = run;
  for (let left = ms; left > 0; left -= STEP_MS) {
    const hosts = alive(mesh);
    const pick = (): Host => hosts[draw(0, hosts.length - 1)]!;
    const [host, other] = [pick(), pick()];
    if (isUnsteady && host !== other) dial(mesh.net, host, other, () => undefined);
    if (isUnsteady && draw(0, 9) === 0) stallMain(host, draw(100, 600));
    runFor(mesh, STEP_MS);
    noteWaits(run);
  }
}

/** The host takes all others for full, so it bids for every slot, whoever else does. */
function makeRival(host: Host): void {
  for (const peer of stateOf(host).membership.peers.values()) {
    const load = { cpuMille: 1_000, memoryMille: 1_000, containers: 0 };
    Object.defineProperty(peer, 'load', { get: () => ({ load, at: peer.heardAt }), set: () => undefined });
  }
}

function deployOn(run: Run, host: Host, name: string): void {
  const Mode = { ReplicatedJob: { MaxConcurrent: 4, TotalCompletions: 4 } };
  const services = [
    serviceSpec(`${name}-web`, 10, { EndpointSpec: {} }),
    serviceSpec(`${name}-job`, 1, { EndpointSpec: {}, Mode }),
  ];
  command(run.mesh, host, { command: 'deploy', stack: null, services, confirm: 'all' });
}

/** Two neighbours of a bidder lose their power while its bids are on their way, so nobody knows it yet. */
function killRelays({ mesh, draw }: Run): void {
  const isBidder = (host: Host): boolean =>
    stateOf(host)
      .local.work.values()
      .some(({ phase }) => phase === 'delaying');
  runUntilTrue(mesh, 10_000, () => alive(mesh).some(isBidder));
  const { peers } = stateOf(alive(mesh).find(isBidder)!).gossip;
  const relays = alive(mesh).filter(({ id }) => peers.has(id));
  for (const relay of relays.slice(-2)) {
    cutPower(relay);
    runFor(mesh, draw(0, 200));
  }
}

function play(seed: number, areOld: boolean): Run {
  rules.areOld = areOld;
  const random = createRandom(hash32(`bid waits ${seed}`));
  const draw = (least: number, most: number): number => least + randomBelow(random, most - least + 1);
  const size = [12, 18, 24][(seed - 1) % 3]!;
  const mesh = createCrowd({ seed, shares: Array.from({ length: size }, () => 1 / draw(1, 4)) });
  const { hosts, net } = mesh;
  const run: Run = {
    mesh,
    draw,
    waits: new Map(),
    longWaits: new Set(),
    secondStarts: { tasks: 0, jobs: 0 },
  };
  countSecondStarts(run);
  net.paths.delayMs = draw(1, 80);
  // All links of two hosts are much slower than the rest.
  for (const far of [hosts[2]!, hosts[3]!])
    for (const { id } of hosts)
      for (const way of [`${far.id}>${id}`, `${id}>${far.id}`]) net.paths.clogs.set(way, draw(50, 300));
  deployOn(run, hosts[0]!, 'first');
  pass(run, 1_500, true);
  // The samples of this deploy grow old.
  pass(run, 30_000);
  for (const host of hosts.slice(2, 6)) makeRival(host);
  deployOn(run, hosts[0]!, 'second');
  pass(run, 1_500, true);
  pass(run, 7_000);
  cutPower(hosts.slice(4).find(({ engine }) => running(engine).length > 0)!);
  pass(run, 4_000);
  pass(run, 2_000, true);
  pass(run, 8_000);
  const few = draw(1, size / 3);
  split(mesh, hosts.slice(0, -few), hosts.slice(-few));
  deployOn(run, hosts[1]!, 'third');
  pass(run, draw(3_000, 12_000));
  heal(mesh);
  deployOn(run, hosts[3]!, 'fourth');
  pass(run, 12_000);
  deployOn(run, hosts[0]!, 'fifth');
  killRelays(run);
  pass(run, 12_000);
  return run;
}

describe('in meshes of 12 to 24 hosts with slow links, a lost host, a partition and relays that die', () => {
  type Outcome = Pick<Run, 'longWaits' | 'secondStarts'>;
  const played = new Map<string, Outcome>();
  function outcomeOf(seed: number, areOld: boolean): Outcome {
    const key = `${seed} ${areOld}`;
    const { longWaits, secondStarts } = played.get(key) ?? play(seed, areOld);
    played.set(key, { longWaits, secondStarts });
    return { longWaits, secondStarts };
  }

  it.each(SEEDS)(
    'no bid waits for the timeout of slow hosts while its rivals are alive and idle: seed %i',
    (seed) => {
      expect([...outcomeOf(seed, false).longWaits]).toEqual([]);
    },
  );

  it.each(SEEDS)("no task or job starts twice more often than with 0.8's rules: seed %i", (seed) => {
    const [now, old] = [outcomeOf(seed, false).secondStarts, outcomeOf(seed, true).secondStarts];
    expect(now.tasks).toBeLessThanOrEqual(old.tasks);
    expect(now.jobs).toBeLessThanOrEqual(old.jobs);
  });

  it("some bids do wait that long with 0.8's rules", () => {
    expect(SEEDS.some((seed) => outcomeOf(seed, true).longWaits.size > 0)).toBe(true);
  });
});
