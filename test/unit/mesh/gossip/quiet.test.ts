import { describe, expect, it } from 'vitest';
import { isEngineGone } from '../../../../protocol/membership/verdict/endpoints.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { stopEngine } from '../../../../sim/engine/engine.ts';
import { cutPower, killAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

describe('a mesh at rest', () => {
  it('sends only heartbeats', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 5));
    atRest(mesh, 5_000);
    runFor(mesh, 10_000);
    const before = new Map(mesh.net.sent);
    runFor(mesh, 60_000);
    const sent = [...mesh.net.sent].map(([what, count]) => [what, count - (before.get(what) ?? 0)]);
    expect(
      Object.fromEntries(sent.filter(([what]) => what !== 'datagram').filter(([, count]) => count !== 0)),
    ).toEqual({});
    // Five hosts send one heartbeat a second to each of four observers.
    expect((mesh.net.sent.get('datagram') ?? 0) - (before.get('datagram') ?? 0)).toBeLessThanOrEqual(
      5 * 4 * 62,
    );
  });

  it('starts one timer a second on each host, and ticks fast again as soon as there is news', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 5));
    runFor(mesh, 30_500);
    const state = stateOf(hostOf(mesh, 2));
    const timersIn = (ms: number): number => {
      const before = state.nextToken;
      runFor(mesh, ms);
      return state.nextToken - before;
    };
    expect(timersIn(20_000)).toBe(20);
    killAgent(hostOf(mesh, 3));
    runFor(mesh, 50);
    expect(state.pace.isResting).toBe(false);
    expect(timersIn(1_000)).toBeGreaterThanOrEqual(5);
  });
});

describe('a failed host', () => {
  it('gets no more probes of its endpoints, even if its engine was gone before', () => {
    const mesh = readyMesh(3);
    const [a, , c] = mesh.hosts;
    deploy(mesh, a!, serviceSpec('web', 3));
    atRest(mesh, 5_000);
    stopEngine(c!.engine, 'live-restore');
    runUntilTrue(mesh, 5_000, () => isEngineGone(stateOf(a!), c!.id));
    cutPower(c!);
    runUntilTrue(mesh, 20_000, () => hostState(stateOf(a!), c!.id) === 'failed');
    runFor(mesh, 20_000);
    const before = stateOf(a!).membership.nextProbe;
    runFor(mesh, 20_000);
    expect(stateOf(a!).membership.nextProbe - before).toBeLessThan(6);
  });
});

describe('a host that has left', () => {
  it('is no longer accused, even if probes were under way when it left', () => {
    const mesh = readyMesh(3);
    const [, b, c] = mesh.hosts;
    cutBothWays(mesh.net.paths, b!.id, c!.id);
    runFor(mesh, 10_000);
    commandOk(mesh, c!, { command: 'leave' });
    runFor(mesh, 1_000);
    heal(mesh);
    killAgent(c!);
    runFor(mesh, 1_000);
    const before = mesh.net.sent.get('rows');
    runFor(mesh, 20_000);
    expect(mesh.net.sent.get('rows')).toBe(before);
  });
});
