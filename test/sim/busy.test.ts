/**
 * A busy agent stays a good member, and a new one does not wait needlessly (rules R21, R22, V23). All times
 * are virtual.
 */

import { describe, expect, it } from 'vitest';
import { createRandom, hash32, randomBelow } from '../../protocol/base/random.ts';
import { hostBody, hostState } from '../../protocol/membership/verdict/view.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower, type Host } from '../../sim/machine/host.ts';
import { measureLoads } from '../../sim/mesh/loads.ts';
import {
  addHost,
  command,
  createMesh,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../sim/mesh/mesh.ts';

const SEEDS = Array.from({ length: Number(process.env.SHOAL_TEST_SEEDS ?? 3) }, (_, at) => at + 1);

const specOf = (name: string, replicas: number) => serviceSpec(name, replicas, { EndpointSpec: {} });
const knows = (host: Host, name: string): boolean =>
  [...stateOf(host).services.values()].some((service) => service.name === name);

/** The host gets no floods while `run` runs. */
function loseFloods(host: Host, run: () => void): void {
  const { loop } = host.agent!;
  const { post } = loop;
  loop.post = (event) => {
    const isFlood =
      event.kind === 'message' && event.message.type === 'rows' && event.message.how === 'flood';
    if (!isFlood) post(event);
  };
  run();
  loop.post = post;
}

/** The first host changes so many services twice a second. */
function churn(mesh: Mesh, ms: number, count = 10): void {
  for (let spent = 0; spent < ms; spent += 500) {
    const Labels = { at: `${mesh.world.now}` };
    const services = Array.from({ length: count }, (_, at) => ({ ...specOf(`s${at}`, 0), Labels }));
    command(mesh, mesh.hosts[0]!, { command: 'deploy', stack: null, services });
    runFor(mesh, 500);
  }
}

describe.each(SEEDS)('with seed %i', (seed) => {
  const draw = (least: number, most: number): number =>
    least + randomBelow(createRandom(hash32(`${seed} ${most}`)), most - least + 1);

  /** With an odd seed, one more host has failed. */
  function meshOf(hosts: number) {
    const mesh = createMesh({ seed, hosts: hosts + (seed % 2) });
    runFor(mesh, 5_000);
    if (seed % 2 === 1) cutPower(mesh.hosts.at(-1)!);
    runFor(mesh, 20_000);
    return { mesh, first: mesh.hosts[0]!, second: mesh.hosts[1]! };
  }

  it('a host orders many starts in small groups, after a pull and without one', () => {
    const { mesh, first } = meshOf(1);
    const times: number[] = [];
    first.tap = {
      persist: () => undefined,
      engine: ({ op }) => void (op === 'start' && times.push(mesh.world.now)),
    };
    const replicas = draw(50, 90);
    for (const name of ['pulled', 'present']) {
      deploy(mesh, first, specOf(name, replicas));
      runFor(mesh, 30_000);
    }
    expect(running(first.engine)).toHaveLength(2 * replicas);
    expect(times).toHaveLength(2 * replicas);
    for (const group of Map.groupBy(times, (at) => at).values()) expect(group.length).toBeLessThanOrEqual(32);
  });

  it.each([
    { floods: 'pause', withinMs: 4_000 },
    { floods: 'never pause', withinMs: 18_000 },
  ])('a flood that is lost in a burst is repaired if the floods $floods', ({ floods, withinMs }) => {
    const { mesh, first, second } = meshOf(draw(2, 3));
    churn(mesh, 6_000);
    loseFloods(second, () => deploy(mesh, first, specOf('lost', 0)));
    churn(mesh, draw(4_000, 6_000));
    // So far, the loss looks like a queue.
    expect(knows(second, 'lost')).toBe(false);
    if (floods === 'pause') runFor(mesh, withinMs);
    else churn(mesh, withinMs - 4_000);
    expect(knows(second, 'lost')).toBe(true);
  });

  it.each([
    { pace: 'stays fast', count: 10 },
    { pace: 'slows down', count: 2 },
  ])('the load of a burst that $pace is recorded only if it outlasts the burst', ({ count }) => {
    const { mesh, first, second } = meshOf(2);
    const recorded = (): number => hostBody(stateOf(first), second.id)?.load?.cpuMille ?? 0;
    measureLoads(mesh, { ofHost: () => ({ cpuMille: 1_000 }), bytesOf: () => 0 });
    churn(mesh, 6_000);
    churn(mesh, draw(35_000, 45_000), count);
    runFor(mesh, 25_000);
    expect(recorded()).toBe(0);
    runFor(mesh, 25_000);
    expect(recorded()).toBe(1_000);
  });

  it('a new member of a large mesh soon knows who is alive, and never takes a failed host for alive', () => {
    const { mesh } = meshOf(draw(20, 26));
    const added = addHost(mesh);
    runUntilTrue(mesh, 5_000, () => stateOf(added).gossip.peers.size > 0);
    const isAlive = ({ id }: Host): boolean => hostState(stateOf(added), id) === 'alive';
    const knowsAll = (): boolean => mesh.hosts.every((host) => isAlive(host) === host.hasPower);
    runUntilTrue(mesh, 500, () => {
      expect(mesh.hosts.some((host) => !host.hasPower && isAlive(host))).toBe(false);
      return knowsAll();
    });
    expect(knowsAll()).toBe(true);
  });
});

it.each(SEEDS)(
  '`status` in a deploy costs at most 2.2 times as much for twice the services, with seed %i',
  (seed) => {
    const effortWith = (count: number): number => {
      const mesh = createMesh({ seed, hosts: 2 + (seed % 3) });
      runFor(mesh, 5_000);
      const state = stateOf(mesh.hosts[0]!);
      const services = Array.from({ length: count }, (_, at) => specOf(`s${at}`, 3));
      command(mesh, mesh.hosts[0]!, { command: 'deploy', stack: null, services });
      runFor(mesh, 1);
      const effort = (): number => state.effort.countedTasks + state.effort.viewedSlots;
      const before = effort();
      expect(overallStatus(state).tasks).toEqual({ running: 0, desired: 3 * count });
      return effort() - before;
    };
    expect(effortWith(40) / effortWith(20)).toBeLessThanOrEqual(2.2);
  },
);
