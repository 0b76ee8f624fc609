/** The stream of the state: its changes add up to a fresh snapshot, and its feed spares the agent. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { createStateFeed } from '../../../../agent/serve/api/state-feed.ts';
import type { MeshState, StateStreamLine } from '../../../../protocol/base/contract/state.ts';
import { applyStateChange } from '../../../../protocol/base/formats/state.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { diffMeshStates } from '../../../../protocol/views/overview/change.ts';
import { EMPTY_OVERVIEW, nextOverview } from '../../../../protocol/views/overview/overview.ts';
import { answerFreshness } from '../../../../protocol/views/queries/hosts.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { play } from '../../../../sim/run/run.ts';
import { after } from '../../../../sim/world/world.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const asSent = <T>(value: T): T => JSON.parse(JSON.stringify(value));
const snapshotOf = (state: State): MeshState => nextOverview(state, EMPTY_OVERVIEW, 'exact').mesh;

it.each([1, 2, 3])('a snapshot with its changes equals a fresh snapshot in the random run %i', (seed) => {
  let [overview, shown, changes] = [EMPTY_OVERVIEW, EMPTY_OVERVIEW.mesh, 0];
  play(seed, { hosts: 4, chaosMs: 40_000, commandEveryMs: 1_500, older: [] }, (mesh) => {
    const look = (): void => {
      after(mesh.world, 330, look);
      if (!hostOf(mesh, 1).agent) return;
      const [state, before] = [stateOf(hostOf(mesh, 1)), overview.mesh];
      overview = nextOverview(state, overview, 'exact');
      const change = diffMeshStates(before, overview.mesh);
      if (change) shown = applyStateChange(shown, asSent(change));
      if (change?.tasks) changes += 1;
      const fresh = snapshotOf(state);
      if (JSON.stringify(shown) !== JSON.stringify(fresh)) expect(shown).toEqual(asSent(fresh));
    };
    look();
  });
  expect(changes).toBeGreaterThan(5);
});

it('tasks tell their version and reservations, and services how far an update is', () => {
  const mesh = readyMesh(2);
  const host = hostOf(mesh, 1);
  const Resources = { Reservations: { MemoryBytes: 2 ** 27 } };
  deploy(
    mesh,
    host,
    serviceSpec('web', 2, { TaskTemplate: { ContainerSpec: { Image: 'web:1' }, Resources } }),
  );
  atRest(mesh, 5_000);
  commandOk(mesh, host, { command: 'update', service: 'web', change: { image: 'web:2' } });
  const [versions, steps] = [new Set<string>(), new Set<unknown>()];
  for (let ms = 0; ms < 8_000; ms += 100) {
    const { tasks, services } = snapshotOf(stateOf(host));
    for (const { image, version } of tasks) versions.add(`${image} ${version}`);
    steps.add(services[0]?.updated);
    runFor(mesh, 100);
  }
  expect([...versions].sort()).toEqual(['web:1 1', 'web:2 2']);
  expect([...steps]).toEqual([0, 1, 2, null]);
  const { hosts, tasks } = snapshotOf(stateOf(host));
  expect(tasks.map(({ reserved }) => reserved?.memoryBytes)).toEqual([2 ** 27, 2 ** 27]);
  expect(hosts.reduce((sum, { reserved }) => sum + (reserved?.memoryBytes ?? 0), 0)).toBe(2 ** 28);
});

it('why divides the scores of the best bids into their parts, on every host', () => {
  const mesh = readyMesh(4);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  atRest(mesh, 5_000);
  for (const state of mesh.hosts.map(stateOf)) {
    const { bids } = placementInfo(state, [...state.services.values()][0]!, null)[0]!;
    expect(bids.map(({ parts }) => parts?.length)).toEqual([5, 5, 5, undefined]);
    expect(bids[0]?.parts).toContainEqual({ name: 'rank', score: 900_000 });
    expect(bids[0]?.parts).toContainEqual({ name: 'spread', score: 50_000 });
  }
});

describe('the feed', () => {
  afterEach(() => void vi.useRealTimers());

  function feedOfMesh() {
    const mesh = readyMesh(3);
    const host = hostOf(mesh, 1);
    deploy(mesh, host, serviceSpec('web', 1));
    atRest(mesh, 5_000, 5_000);
    vi.useFakeTimers();
    const source = { reads: 0, hasLeft: false };
    const feed = createStateFeed({
      read: (query) => {
        source.reads += 1;
        return query(stateOf(host));
      },
      freshness: () => (source.hasLeft ? null : answerFreshness(stateOf(host))),
    });
    const connect = (written: Promise<void> = Promise.resolve()) => {
      const [lines, gone] = [[] as StateStreamLine[], new AbortController()];
      const write = (line: StateStreamLine) => {
        lines.push(asSent(line));
        return written;
      };
      return { lines, gone, ended: feed.follow({ write, gone: gone.signal }) };
    };
    const pass = async (ms: number): Promise<void> => {
      for (let left = ms; left > 0; left -= 20) {
        runFor(mesh, 20);
        await vi.advanceTimersByTimeAsync(20);
      }
    };
    const scale = (replicas: number) => commandOk(mesh, host, { command: 'scale', service: 'web', replicas });
    return { host, source, connect, pass, scale };
  }

  it('sends only beats at rest, a change at its next look, and ends when the host leaves', async () => {
    const { connect, pass, scale, source } = feedOfMesh();
    const { lines, ended } = connect();
    await pass(5_000);
    expect(lines.map((line) => Object.keys(line).join())).toEqual([
      'snapshot,freshness',
      ...Array(3).fill('freshness'),
    ]);
    scale(2);
    await pass(60);
    expect(lines[4]?.change?.services?.put).toMatchObject([{ desired: 2 }]);
    source.hasLeft = true;
    await pass(2_000);
    await ended;
    expect(vi.getTimerCount()).toBe(0);
  });

  it('looks once for all clients, and never after the last has gone', async () => {
    const { connect, pass, source } = feedOfMesh();
    const clients = Array.from({ length: 20 }, () => connect());
    source.reads = 0;
    await pass(1_000);
    expect(source.reads).toBeLessThan(30);
    for (const { gone } of clients) gone.abort();
    await Promise.all(clients.map(({ ended }) => ended));
    expect(vi.getTimerCount()).toBe(0);
  });

  it('queues nothing for a client that does not read, and then sends it one change', async () => {
    const { host, connect, pass, scale } = feedOfMesh();
    const reading = Promise.withResolvers<void>();
    const [slow, quick] = [connect(reading.promise), connect()];
    for (const replicas of [5, 2, 3]) {
      scale(replicas);
      await pass(2_000);
    }
    expect(quick.lines.length).toBeGreaterThan(6);
    expect(slow.lines).toHaveLength(1);
    reading.resolve();
    await vi.advanceTimersByTimeAsync(0);
    expect(slow.lines).toHaveLength(2);
    const { tasks } = applyStateChange(slow.lines[0]!.snapshot!, slow.lines[1]!.change!);
    expect(tasks).toEqual(asSent(snapshotOf(stateOf(host)).tasks));
  });
});
