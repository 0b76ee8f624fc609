import { describe, expect, it } from 'vitest';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { currentObservers } from '../../../../protocol/membership/verdict/observers.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { listHosts } from '../../../../protocol/views/queries/hosts.ts';
import { answered } from '../../../../sim/checks/truth.ts';
import { die, running } from '../../../../sim/engine/engine.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import {
  boot,
  cutPower,
  freeze,
  killAgent,
  stallMain,
  startAgent,
  stopAgent,
} from '../../../../sim/machine/host.ts';
import { thaw } from '../../../../sim/machine/process.ts';
import {
  alive,
  commandOk,
  deploy,
  heal,
  hostNamed,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, idsOf, readyMesh, runningOn, starts } from '../scenario.ts';

const endpoints = (host: Host, name: string): string[] =>
  [...(host.agent?.process.zone.services.values() ?? [])]
    .filter((s) => s.name === name)
    .flatMap((s) => s.tasks.map((t) => `${t.slot} ${t.hostName}`));

const unsuspected = (host: Host, name: string): string[] =>
  [...(host.agent?.process.zone.services.values() ?? [])]
    .filter((s) => s.name === name)
    .flatMap((s) => s.tasks.filter(({ suspect }) => !suspect).map((t) => `${t.slot} ${t.hostName}`));

function runs(hosts: number, replicas: number): Mesh {
  const mesh = readyMesh(hosts);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', replicas));
  atRest(mesh, 5_000);
  return mesh;
}

describe('containers of an agent that is down', () => {
  it('run on and are taken over when the agent is killed and starts again', () => {
    const mesh = runs(5, 10);
    const before = idsOf(mesh);
    killAgent(hostOf(mesh, 2));
    runFor(mesh, 300);
    startAgent(hostOf(mesh, 2));
    atRest(mesh, 10_000);
    expect(idsOf(mesh)).toEqual(before);
    expect(starts(mesh)).toBe(10);
  });

  it('are judged "agent down" by the last live agent, and stay so although all other observers are down', () => {
    const mesh = readyMesh(6);
    const last = hostOf(mesh, 6);
    const seen = (): string => mesh.hosts.map(({ id }) => hostState(stateOf(last), id)).join();
    for (const index of [1, 2, 3, 5, 4]) {
      killAgent(hostOf(mesh, index));
      runFor(mesh, 15_000);
    }
    const down = 'agent-down,agent-down,agent-down,agent-down,agent-down,alive';
    for (let ms = 0; ms < 10_000; ms += 100) {
      runFor(mesh, 100);
      expect(seen()).toBe(down);
    }
  });

  it('do not hide live hosts from a restarted agent, even if most observers are frozen', () => {
    const { hosts } = readyMesh(7);
    const isWatchedBy = (subject: Host, by: Host): boolean =>
      currentObservers(stateOf(subject), subject.id).includes(by.id);
    const apart = hosts.map((viewer) => ({
      viewer: viewer.name,
      unwatched: hosts
        .filter((host) => host !== viewer && !isWatchedBy(host, viewer))
        .map(({ name }) => name),
    }));
    const cases = apart.filter(({ unwatched }) => unwatched.length >= 2);
    expect(cases).not.toEqual([]);
    for (const { viewer: name, unwatched } of cases) {
      const mesh = readyMesh(7);
      const viewer = hostNamed(mesh, name)!;
      const others = unwatched.map((other) => hostNamed(mesh, other)!);
      for (const host of mesh.hosts) if (host !== viewer && !others.includes(host)) freeze(host, 300_000);
      runFor(mesh, 20_000);
      killAgent(viewer);
      startAgent(viewer);
      runFor(mesh, 40_000);
      const seen = others.map(({ id }) => hostState(stateOf(viewer), id));
      expect(seen, name).toEqual(others.map(() => 'alive'));
    }
  });

  it('are resumed without a failure when the agent restarts while it resumes them', () => {
    const mesh = readyMesh(1, { image: () => ({ pullMs: 20_000 }) });
    const host = hostOf(mesh, 1);
    deploy(mesh, host, serviceSpec('web', 6));
    atRest(mesh, 40_000);
    cutPower(host);
    host.engine.images.clear();
    boot(host);
    runFor(mesh, 5_000);
    killAgent(host);
    startAgent(host);
    runFor(mesh, 1_000);
    const claims = claimsOfHost(stateOf(host), host.id);
    expect(claims.filter(({ body }) => body.failure !== undefined)).toEqual([]);
    atRest(mesh, 40_000);
    expect(runningOn(host)).toHaveLength(6);
  });

  it('serve on a drained host until the restarted agent hears from the host that takes them', () => {
    const labels = (index: number): Record<string, string> => ({ disk: index === 3 ? 'hdd' : 'ssd' });
    const mesh = readyMesh(3, { labels, image: () => ({ startMs: 1_000 }) });
    const [taker, drained, other] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
    const spec = serviceSpec('web', 4);
    spec.TaskTemplate.Placement = { Constraints: ['node.labels.disk==ssd'] };
    deploy(mesh, taker, spec);
    atRest(mesh, 5_000);
    killAgent(drained);
    commandOk(mesh, taker, { command: 'setAvailability', host: drained.name, availability: 'drain' });
    mesh.net.paths.clogs.set(`${taker.id}>${drained.id}`, 1_000);
    startAgent(drained);
    for (let ms = 0; ms < 5_000; ms += 20) {
      runFor(mesh, 20);
      expect(endpoints(other, 'web'), `at ${ms} ms`).toHaveLength(4);
    }
    mesh.net.paths.clogs.clear();
    atRest(mesh, 20_000);
    expect(runningOn(taker)).toHaveLength(4);
  });

  it('keep names and claims for as long as their endpoints answer (rule V3)', () => {
    const mesh = runs(3, 6);
    const before = idsOf(mesh);
    killAgent(hostOf(mesh, 2));
    runUntilTrue(mesh, 8_000, () =>
      alive(mesh).every((host) => hostState(stateOf(host), hostOf(mesh, 2).id) === 'agent-down'),
    );
    runFor(mesh, 90_000);
    expect(idsOf(mesh)).toEqual(before);
    expect(endpoints(hostOf(mesh, 1), 'web')).toHaveLength(6);
  });

  it('are not given up when single connects to their host are lost', () => {
    const mesh = readyMesh(3);
    const [lone, ...others] = mesh.hosts;
    killAgent(lone!);
    runFor(mesh, 5_000);
    const states = new Set<string>();
    for (let cut = 0; cut < 10; cut++) {
      split(mesh, [lone!], others);
      runFor(mesh, 900);
      heal(mesh);
      runFor(mesh, 3_000);
      for (const host of others) states.add(hostState(stateOf(host), lone!.id));
    }
    expect([...states]).toEqual(['agent-down']);
  });

  it('never lose their names while agents are stopped in good order one after the other, as in an upgrade (rule V18)', () => {
    const mesh = runs(3, 3);
    const before = idsOf(mesh);
    /** Every running agent must name all three tasks, without suspects. */
    const check = (): void => {
      for (const host of alive(mesh).filter(({ agent }) => agent!.process.zone.services.size > 0))
        expect(unsuspected(host, 'web'), `${host.name} at ${mesh.world.now}`).toHaveLength(3);
    };
    for (const host of mesh.hosts) {
      stopAgent(host);
      for (let ms = 0; ms < 8_000; ms += 50) {
        runFor(mesh, 50);
        check();
      }
      startAgent(host);
      for (let ms = 0; ms < 8_000; ms += 50) {
        runFor(mesh, 50);
        check();
      }
    }
    atRest(mesh, 10_000);
    expect(idsOf(mesh)).toEqual(before);
  });

  it('are replaced after a good stop too, once their endpoints or their kernel stop answering', () => {
    const mesh = runs(3, 3);
    const [first, second, third] = mesh.hosts;
    stopAgent(second!);
    stopAgent(third!);
    runFor(mesh, 5_000);
    expect(unsuspected(first!, 'web')).toHaveLength(3);
    die(second!.engine, running(second!.engine)[0]!.name, 1);
    runUntilTrue(mesh, 4_000, () => endpoints(first!, 'web').length === 2);
    cutPower(third!);
    runUntilTrue(mesh, 20_000, () => running(first!.engine).length === 3);
  });

  it('are judged the same however often somebody lists the hosts', () => {
    const mesh = runs(3, 3);
    const [asked, victim] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    killAgent(victim);
    runFor(mesh, 10_000);
    for (const { name } of running(victim.engine)) die(victim.engine, name, 1);
    const state = stateOf(asked);
    for (let ms = 0; ms < 10_000; ms += 5) {
      runFor(mesh, 5);
      const before = structuredClone(state.membership.peers);
      listHosts(state);
      expect(state.membership.peers).toEqual(before);
    }
    expect(claimsOf(asked).filter(({ origin }) => origin === victim.id).length).toBeGreaterThan(0);
  });

  it('leave DNS after two missed probes, and are replaced after 5 s more (rule V11)', () => {
    const mesh = runs(3, 3);
    const victim = hostOf(mesh, 2);
    killAgent(victim);
    runFor(mesh, 10_000);
    const [container] = running(victim.engine);
    die(victim.engine, container!.name, 1);
    const gone = (): boolean => alive(mesh).every((host) => endpoints(host, 'web').length === 2);
    expect(runUntilTrue(mesh, 10_000, gone)).toBeLessThan(4_500);
    const back = (): boolean => alive(mesh).every((host) => endpoints(host, 'web').length === 3);
    expect(runUntilTrue(mesh, 15_000, back)).toBeLessThan(9_000);
    startAgent(victim);
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toHaveLength(3);
  });

  it('stay out of DNS on a restarted host too, if their host had failed before its kernel answered again', () => {
    const mesh = readyMesh(3);
    const [anew, other, victim] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
    deploy(mesh, anew, serviceSpec('web', 1, { Mode: { Global: {} } }));
    atRest(mesh, 5_000);
    const isFailed = (): boolean =>
      alive(mesh).every((host) => hostState(stateOf(host), victim.id) === 'failed');
    killAgent(victim);
    split(mesh, [anew, other], [victim]);
    runUntilTrue(mesh, 10_000, isFailed);
    heal(mesh);
    // Wait longer than the pause between two connects to the silent host.
    runFor(mesh, 20_000);
    die(victim.engine, running(victim.engine)[0]!.name, 1);
    killAgent(anew);
    startAgent(anew);
    runUntilTrue(mesh, 10_000, isFailed);
    runFor(mesh, 20_000);
    expect(isFailed()).toBe(true);
    expect(
      answered(anew)
        .map(({ task }) => task.hostName)
        .sort(),
    ).toEqual([anew.name, other.name]);
    startAgent(victim);
    atRest(mesh, 20_000);
    expect(answered(anew)).toHaveLength(3);
  });

  it('are replaced after `agentDownAfter` if they have no TCP endpoint', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('job', 3, { EndpointSpec: {} }));
    atRest(mesh, 5_000);
    killAgent(hostOf(mesh, 2));
    runFor(mesh, 55_000);
    expect(starts(mesh)).toBe(3);
    runFor(mesh, 15_000);
    expect(starts(mesh)).toBe(4);
    startAgent(hostOf(mesh, 2));
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toHaveLength(3);
  });

  it('are started again if they died while the agent was down', () => {
    const mesh = runs(3, 3);
    const host = hostOf(mesh, 3);
    killAgent(host);
    die(host.engine, running(host.engine)[0]!.name, 1);
    startAgent(host);
    atRest(mesh, 10_000);
    expect(starts(mesh)).toBe(4);
    expect(runningOn(host)).toHaveLength(1);
  });

  it("stay where they are when the agent's main loop stalls", () => {
    const mesh = runs(3, 3);
    const before = idsOf(mesh);
    stallMain(hostOf(mesh, 1), 20_000);
    runFor(mesh, 20_000);
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toEqual(before);
  });

  it('stay although their agent stalls twice in a row, and it counts as stalled since the first time', () => {
    const mesh = runs(3, 3);
    const [stalled, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    stallMain(stalled, 20_000);
    runFor(mesh, 15_000);
    stallMain(stalled, 20_000);
    runFor(mesh, 2_000);
    expect(hostState(stateOf(other), stalled.id)).toBe('stalled');
    expect(stateOf(other).membership.peers.get(stalled.id)!.mainAgeMs).toBeGreaterThan(15_000);
  });

  it('are back at rest after their agent was frozen for 60 s', () => {
    const mesh = runs(5, 5);
    freeze(hostOf(mesh, 4), 60_000);
    runFor(mesh, 60_000);
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toHaveLength(5);
  });

  it('wait for an agent that was frozen again, which stays frozen when its first freeze would end', () => {
    const mesh = readyMesh(1);
    const { agent } = hostOf(mesh, 1);
    freeze(hostOf(mesh, 1), 5_000);
    thaw(agent!.process);
    freeze(hostOf(mesh, 1), 60_000);
    runFor(mesh, 10_000);
    expect(agent!.process.frozen).not.toBeNull();
  });
});
