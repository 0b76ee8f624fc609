import { describe, expect, it } from 'vitest';
import { step } from '../../../../protocol/agent.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { currentObservers } from '../../../../protocol/membership/verdict/observers.ts';
import { refreshVerdicts } from '../../../../protocol/membership/verdict/refresh.ts';
import { createRings, ringObservers } from '../../../../protocol/membership/verdict/rings.ts';
import { judgeHost } from '../../../../protocol/membership/verdict/verdict.ts';
import {
  hostBody,
  hostState,
  knownHosts,
  noteHostChanged,
  peerOf,
} from '../../../../protocol/membership/verdict/view.ts';
import { entriesOf } from '../../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../../protocol/rows/records/write.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { boot, cutPower, type Host, killAgent, stallMain, startAgent } from '../../../../sim/machine/host.ts';
import {
  alive,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { atRest, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

/** sum of 2.2 s of silence and a heartbeat, a TCP probe of 1 s, a grace of 1 s, hold, pull and start */
const ONE_OF_FIVE_MS = 6_500;

/** Finds a host that `judging` does not observe. */
const unwatchedBy = (judging: Host, { hosts }: Mesh): Host =>
  hosts.find(({ id }) => id !== judging.id && !currentObservers(stateOf(judging), id).includes(judging.id))!;

describe('a lost host', () => {
  it('among five is replaced in time, and other containers are not touched', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 10));
    atRest(mesh, 5_000);
    cutPower(hostOf(mesh, 3));
    const kept = idsOf(mesh);
    expect(atRest(mesh, 20_000)).toBeLessThan(ONE_OF_FIVE_MS);
    expect(starts(mesh)).toBe(12);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(kept));
    boot(hostOf(mesh, 3));
    atRest(mesh, 20_000);
    expect(starts(mesh)).toBe(12);
  });

  it('leaves DNS as soon as its failure is known, before disk writes and closing connections', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 5));
    atRest(mesh, 5_000);
    const lost = hostOf(mesh, 3);
    const last = hostOf(mesh, 5);
    const others = mesh.hosts.filter((host) => host !== lost && host !== last);
    cutPower(lost);
    runUntilTrue(mesh, 10_000, () => others.some((host) => peerOf(stateOf(host), lost.id).silentMs > 0));
    for (const { id } of others) cutBothWays(mesh.net.paths, last.id, id);
    const judged = () => others.find((host) => hostState(stateOf(host), lost.id) === 'failed');
    runUntilTrue(mesh, 10_000, () => judged() !== undefined);
    expect(hostState(stateOf(last), lost.id)).not.toBe('failed');
    const rows = entriesOf(stateOf(judged()!).table, 'alert', lost.id).map(({ row }) => row);
    const message = { type: 'rows', how: 'flood', rows } as const;
    const { now } = mesh.world;
    const effects = step(stateOf(last), { kind: 'message', from: judged()!.id, message, now, wall: now });
    const kinds = effects.map(({ kind }) => kind);
    expect(kinds).toContain('drop');
    expect(kinds[0]).toBe('zone');
  });

  it('has its tasks listed as lost with a reason, even by an agent that has heard nobody yet', () => {
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('g', 1, { Mode: { Global: {} }, EndpointSpec: { Ports: [] } }));
    atRest(mesh, 8_000);
    const asked = hostOf(mesh, 1);
    const told = (): (string | null)[] => {
      const state = stateOf(asked);
      const tasks = [...state.services.values()].flatMap((service) => serviceTasks(state, service));
      return tasks.filter(({ state: standing }) => standing === 'lost').map(({ message }) => message);
    };
    killAgent(asked);
    cutPower(hostOf(mesh, 2));
    startAgent(asked);
    runFor(mesh, 5_000);
    expect(told()).toEqual(['its host has not been reachable since h1 started']);
  });

  it('leaves its tasks to the others, down to the last host, and no container starts twice when all return', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 4), serviceSpec('web', 5));
    atRest(mesh, 5_000);
    for (const index of [1, 2, 3, 4]) {
      cutPower(hostOf(mesh, index));
      atRest(mesh, 30_000);
    }
    const last = idsOf(mesh);
    expect(last).toHaveLength(5);
    deploy(mesh, hostOf(mesh, 5), serviceSpec('api', 2));
    atRest(mesh, 5_000);
    const before = starts(mesh);
    for (const index of [1, 2, 3, 4]) boot(hostOf(mesh, index));
    atRest(mesh, 30_000);
    expect(starts(mesh)).toBe(before);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(last));
  });

  it.each([1, 2])(
    'of two (host %i) is replaced after 6 s: isolation delays a verdict but never prevents it (rule V1)',
    (index) => {
      const mesh = readyMesh(2);
      deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 4));
      atRest(mesh, 5_000);
      cutPower(hostOf(mesh, index));
      expect(atRest(mesh, 20_000)).toBeLessThan(10_000);
      boot(hostOf(mesh, index));
      atRest(mesh, 20_000);
      expect(starts(mesh)).toBe(6);
    },
  );

  it('finds the others when all five return together, two at new addresses, and no container starts twice (rules C3, C4)', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 10));
    atRest(mesh, 5_000);
    for (const host of mesh.hosts) cutPower(host);
    runFor(mesh, 5_000);
    hostOf(mesh, 2).address = '10.0.1.2';
    hostOf(mesh, 4).address = '10.0.1.4';
    for (const host of mesh.hosts) boot(host);
    atRest(mesh, 30_000);
    expect(starts(mesh)).toBe(20);
  });

  it('that returns before anybody noticed starts its containers again, in spite of its old rows (rule C4)', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 5_000);
    cutPower(hostOf(mesh, 2));
    runFor(mesh, 1_000);
    boot(hostOf(mesh, 2));
    expect(atRest(mesh, 20_000)).toBeLessThan(12_000);
    expect(starts(mesh)).toBe(4);
  });

  it('stays failed in spite of an old objection by a host that no longer observes it (rule V2)', () => {
    const mesh = readyMesh(7);
    const [dead] = mesh.hosts;
    const watchers = currentObservers(stateOf(hostOf(mesh, 2)), dead!.id);
    const objector = mesh.hosts.find(({ id }) => id !== dead!.id && !watchers.includes(id))!;
    const rings = createRings(mesh.hosts.map(({ id }) => id));
    const next = mesh.hosts.find(({ id }) => {
      const left = ringObservers(rings, dead!.id, 4, (other) => other !== id);
      return watchers.includes(id) && left.includes(objector.id);
    })!;
    const { incarnation } = stateOf(dead!).membership;
    writeRow(stateOf(objector), 'alert', dead!.id, 'verdict', { incarnation, says: 'alive', silentMs: 0 });
    // Stop one more observer, so that the remaining accusers are too few on their own.
    killAgent(mesh.hosts.find(({ id }) => id !== next.id && watchers.includes(id))!);
    atRest(mesh, 10_000);
    cutPower(dead!);
    runFor(mesh, 8_000);
    cutPower(next);
    runFor(mesh, 10_000);
    for (const host of alive(mesh)) expect(hostState(stateOf(host), dead!.id)).toBe('failed');
  });

  it('that is heard again does not fail once more because its agent restarts (rules V2, V9)', () => {
    const mesh = readyMesh(7);
    // The judge must no longer have heartbeats from the time when the rings formed.
    runFor(mesh, 5_000);
    const [victim] = mesh.hosts;
    const watchers = currentObservers(stateOf(hostOf(mesh, 2)), victim!.id);
    const judge = mesh.hosts.find((host) => host !== victim && !watchers.includes(host.id))!;
    const [first, ...others] = mesh.hosts.filter(({ id }) => watchers.includes(id)).slice(0, 3);
    const seen = (): string => hostState(stateOf(judge), victim!.id);
    const { incarnation } = stateOf(victim!).membership;
    split(mesh, [victim!], mesh.hosts.slice(1));
    for (const accuser of [first!, ...others])
      writeRow(stateOf(accuser), 'alert', victim!.id, 'verdict', {
        incarnation,
        says: 'unreachable',
        silentMs: 0,
      });
    runUntilTrue(mesh, 1_000, () => seen() === 'failed');
    // Two of three accusers lose their vote, and the last one is not enough.
    for (const accuser of others) killAgent(accuser);
    runUntilTrue(mesh, 1_500, () => others.every(({ id }) => hostState(stateOf(judge), id) === 'agent-down'));
    expect(seen()).toBe('failed');
    hearFrom(judge, victim!, incarnation);
    runFor(mesh, 50);
    expect(seen()).toBe('suspect');
    hearFrom(judge, victim!, incarnation + 1);
    runFor(mesh, 50);
    expect(seen()).toBe('suspect');
  });

  it('does not fail by one accusation for a host that still hears it, even if that is no observer (rule V2)', () => {
    const mesh = readyMesh(9);
    const [judging] = mesh.hosts;
    const accused = unwatchedBy(judging!, mesh);
    const accuser = mesh.hosts.find(({ id }) =>
      currentObservers(stateOf(judging!), accused.id).includes(id),
    )!;
    const state = stateOf(judging!);
    accuse(mesh, accuser, accused, state);
    const peer = {
      ...peerOf(state, accused.id),
      accusedSince: state.now - 8_000,
      accusedAt: state.now - 2_000,
    };
    expect(judgeHost(state, accused.id, { ...peer, heardAt: null })).toBe('failed');
    expect(judgeHost(state, accused.id, { ...peer, heardAt: state.now - 500 })).not.toBe('failed');
  });

  it('does not fail by its only healthy observer while another host hears it (rule V2)', () => {
    const { state, accused, others } = accusedByOne();
    for (const other of others) peerOf(state, other).state = 'stalled';
    const peer = peerOf(state, accused);
    expect(judgeHost(state, accused, { ...peer, heardAt: state.now - 10_000 })).toBe('failed');
    expect(judgeHost(state, accused, { ...peer, heardAt: state.now - 500 })).toBe('suspect');
  });

  it.each(['unknown', 'suspect'] as const)(
    'does not fail at once by one accusation while its other observers are %s (rule V2)',
    (standing) => {
      const { state, accused, others } = accusedByOne();
      for (const other of others) {
        const { incarnation } = hostBody(state, other)!;
        writeRow(state, 'alert', other, 'verdict', { incarnation, says: 'unreachable', silentMs: 3_000 });
        peerOf(state, other).state = standing;
      }
      const peer = { ...peerOf(state, accused), heardAt: state.now - 10_000 };
      expect(judgeHost(state, accused, peer)).toBe('suspect');
      expect(judgeHost(state, accused, { ...peer, accusedAt: state.now - 2_000 })).toBe('failed');
    },
  );

  it('does not fail before observers that have recovered are judged again (rule V2)', () => {
    const { state, accused, others } = accusedByOne();
    for (const other of others) {
      peerOf(state, other).state = 'stalled';
      noteHostChanged(state, other);
    }
    peerOf(state, accused).heardAt = state.now - 10_000;
    refreshVerdicts(state);
    expect(hostState(state, accused)).toBe('suspect');
  });

  it('does not fail for a host whose own main loop has stalled while others went on objecting (rule V2)', () => {
    const mesh = readyMesh(9);
    const [judging] = mesh.hosts;
    const state = stateOf(judging!);
    const accused = unwatchedBy(judging!, mesh);
    const [accuser] = currentObservers(state, accused.id);
    cutBothWays(mesh.net.paths, accuser!, accused.id);
    runFor(mesh, 10_000);
    expect(hostState(state, accused.id)).toBe('alive');
    const told = judging!.agent!.process.logs.length;
    stallMain(judging!, 12_000);
    runFor(mesh, 15_000);
    const since = judging!.agent!.process.logs.slice(told);
    expect(since.filter(({ data }) => data.kind === 'host-failed')).toEqual([]);
  });

  it('takes a higher incarnation even if its own record is missing in its store', () => {
    const mesh = readyMesh(2);
    const [host, other] = mesh.hosts;
    const seen = (): number => hostBody(stateOf(other!), host!.id)!.incarnation;
    killAgent(host!);
    startAgent(host!);
    runFor(mesh, 2_000);
    const before = seen();
    killAgent(host!);
    host!.disk.rows.delete(`host/${host!.id}/self/${host!.id}`);
    startAgent(host!);
    runFor(mesh, 2_000);
    expect(seen()).toBeGreaterThan(before);
  });

  it('is not brought back by an old heartbeat that waited while the main loop stalled', () => {
    const mesh = readyMesh(3);
    const [judging, victim] = mesh.hosts;
    const seen = (): string => hostState(stateOf(judging!), victim!.id);
    const { incarnation = 0 } = hostBody(stateOf(judging!), victim!.id) ?? {};
    cutPower(victim!);
    runUntilTrue(mesh, 10_000, () => seen() === 'failed');
    hearFrom(judging!, victim!, incarnation, 5_000);
    const message = { type: 'pong', token: Math.floor(stateOf(judging!).now) - 5_000, incarnation } as const;
    judging!.agent!.loop.post({ kind: 'message', from: victim!.id, message });
    runFor(mesh, 50);
    expect(seen()).toBe('failed');
    hearFrom(judging!, victim!, incarnation);
    runFor(mesh, 50);
    expect(seen()).not.toBe('failed');
  });

  it('is not brought back by a late record of the start that failed (rule V9)', () => {
    const mesh = readyMesh(3);
    const [judging, victim] = mesh.hosts;
    const state = stateOf(judging!);
    const { incarnation = 0 } = hostBody(state, victim!.id) ?? {};
    const peer = { ...peerOf(state, victim!.id), failedIncarnation: incarnation - 1 };
    expect(judgeHost(state, victim!.id, { ...peer, heardIncarnation: incarnation + 1 })).toBe('failed');
    expect(judgeHost(state, victim!.id, { ...peer, heardIncarnation: incarnation })).toBe('alive');
  });

  it('is not brought back by an objection about the start that failed', () => {
    const mesh = readyMesh(3);
    const [judging, gone, objector] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
    const seen = (): string => hostState(stateOf(judging), gone.id);
    cutPower(gone);
    runUntilTrue(mesh, 15_000, () => seen() === 'failed');
    // Simulate a restart of the agent, which has heard nobody yet.
    stateOf(judging).membership.startedAt = stateOf(judging).now;
    Object.assign(peerOf(stateOf(judging), gone.id), { heardAt: null, load: null });
    const { incarnation } = hostBody(stateOf(judging), gone.id)!;
    writeRow(stateOf(objector), 'alert', gone.id, 'verdict', { incarnation, says: 'alive', silentMs: 0 });
    runUntilTrue(mesh, 2_000, () => seen() === 'unknown');
    hearFrom(judging, gone, incarnation + 1);
    runFor(mesh, 200);
    expect(seen()).toBe('failed');
  });
});

/** A host that only one of its observers accuses, as seen by a host that does not observe it. */
function accusedByOne(): { state: State; accused: HostId; others: HostId[] } {
  const mesh = readyMesh(9);
  const accused = byId(mesh, knownHosts(stateOf(mesh.hosts[0]!))[0]!);
  const [accuser, ...others] = currentObservers(stateOf(accused), accused.id);
  const state = stateOf(mesh.hosts.find(({ id }) => ![accused.id, accuser, ...others].includes(id))!);
  accuse(mesh, byId(mesh, accuser!), accused, state);
  return { state, accused: accused.id, others };
}

const byId = ({ hosts }: Mesh, id: HostId): Host => hosts.find((host) => host.id === id)!;

/** Writes an accusation and waits until it reaches `judging`, before other observers object. */
function accuse(mesh: Mesh, accuser: Host, { id }: Host, judging: State): void {
  const { incarnation = 0 } = hostBody(stateOf(accuser), id) ?? {};
  writeRow(stateOf(accuser), 'alert', id, 'verdict', { incarnation, says: 'unreachable', silentMs: 7_000 });
  for (let ms = 0; entriesOf(judging.table, 'alert', id).length === 0 && ms < 500; ms++) runFor(mesh, 1);
}

/** Delivers one heartbeat. */
const hearFrom = (by: Host, { id, address }: Host, incarnation: number, agoMs = 0): void =>
  by.agent?.loop.post({
    kind: 'heartbeat',
    report: {
      report: 'heard',
      host: id,
      at: stateOf(by).now - agoMs,
      address,
      port: hostBody(stateOf(by), id)!.port,
      digest: stateOf(by).table.digest,
      incarnation,
      mainAgeMs: 0,
      clockOffsetMs: 0,
      load: { cpuMille: 0, memoryMille: 0, containers: 0 },
      relayed: [],
    },
  });
