import { describe, expect, it } from 'vitest';
import { addHost, commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, readyMesh, runningOn, starts } from '../scenario.ts';

describe('a deploy', () => {
  it.each([1, 5, 60])(
    'spreads %i replicas evenly over five hosts, starts each once, and sends few messages',
    (replicas) => {
      const mesh = readyMesh(5);
      const before = new Map(mesh.net.sent);
      deploy(mesh, hostOf(mesh, 2), serviceSpec('web', replicas));
      expect(atRest(mesh, 3_000)).toBeLessThan(1_200);
      const counts = mesh.hosts.map((host) => runningOn(host).length);
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
      expect(starts(mesh)).toBe(replicas);
      // Five hosts send rows of bids, starts and health in batches, over at most 20 directed links.
      const rows = (mesh.net.sent.get('rows') ?? 0) - (before.get('rows') ?? 0);
      expect(rows).toBeLessThan(20 * 25);
      expect(claimsOf(hostOf(mesh, 1)).filter(({ run }) => run === 2)).toHaveLength(replicas);
    },
  );

  it.each([100, 400, 600])(
    'starts each task once even if messages suddenly take %i ms (rule C6)',
    (delayMs) => {
      const mesh = readyMesh(5);
      mesh.net.paths.delayMs = delayMs;
      deploy(mesh, hostOf(mesh, 2), serviceSpec('web', 5));
      atRest(mesh, 15_000);
      expect(starts(mesh)).toBe(5);
    },
  );

  it('starts a single task at once even if messages were slow when the hosts joined (rule C6)', () => {
    const mesh = readyMesh(5);
    for (const host of mesh.hosts)
      stateOf(host).gossip.storeTimes.push(
        ...[900, 1_000, 1_100, 1_200].map((ms) => ({ at: stateOf(host).now, ms })),
      );
    for (const name of ['web', 'db', 'mail']) {
      deploy(mesh, hostOf(mesh, 2), serviceSpec(name, 1));
      expect(atRest(mesh, 10_000)).toBeLessThan(900);
    }
    expect(starts(mesh)).toBe(3);
  });

  it('starts a single task at once even if all messages of an earlier deploy were slow (rule C6)', () => {
    const mesh = readyMesh(5);
    for (const host of mesh.hosts)
      stateOf(host).gossip.storeTimes = Array(64).fill({ at: stateOf(host).now, ms: 900 });
    deploy(mesh, hostOf(mesh, 2), serviceSpec('web', 1));
    expect(atRest(mesh, 10_000)).toBeLessThan(900);
    expect(starts(mesh)).toBe(1);
  });

  it('starts at once on a single host, without a bid delay', () => {
    const mesh = readyMesh(1);
    const { tookMs, result } = deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    expect(tookMs).toBeLessThan(20);
    expect(result).toMatchObject({ ok: true, kept: { others: 0, of: 0 } });
    expect(atRest(mesh, 3_000)).toBeLessThan(1_000);
    expect(starts(mesh)).toBe(3);
  });

  it('answers how many neighbours have saved it', () => {
    const mesh = readyMesh(5);
    const { result, tookMs } = deploy(mesh, hostOf(mesh, 3), serviceSpec('web', 2));
    expect(result).toMatchObject({ ok: true, kept: { others: 4, of: 4 } });
    expect(tookMs).toBeLessThan(100);
  });

  it('can be scaled up and down, and removed', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
    atRest(mesh, 5_000);
    commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 9 });
    atRest(mesh, 5_000);
    expect(starts(mesh)).toBe(9);
    commandOk(mesh, hostOf(mesh, 3), { command: 'scale', service: 'web', replicas: 1 });
    atRest(mesh, 20_000);
    expect(starts(mesh)).toBe(9);
    commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['web'] });
    atRest(mesh, 20_000);
    expect(mesh.hosts.flatMap(runningOn)).toEqual([]);
    expect(claimsOf(hostOf(mesh, 2))).toEqual([]);
  });

  it('of a global service runs one task on every host, including later ones', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('agent', 0, { Mode: { Global: {} } }));
    atRest(mesh, 5_000);
    expect(mesh.hosts.map((host) => runningOn(host).length)).toEqual([1, 1, 1]);
    addHost(mesh);
    atRest(mesh, 10_000);
    expect(mesh.hosts.map((host) => runningOn(host).length)).toEqual([1, 1, 1, 1]);
  });

  it('finds at once the only host of nine that meets a constraint (rule C7)', () => {
    const mesh = readyMesh(9, { labels: (index) => ({ disk: index === 7 ? 'ssd' : 'hdd' }) });
    const spec = serviceSpec('db', 2);
    spec.TaskTemplate.Placement = { Constraints: ['node.labels.disk==ssd'] };
    deploy(mesh, hostOf(mesh, 2), spec);
    expect(atRest(mesh, 5_000)).toBeLessThan(1_200);
    expect(runningOn(hostOf(mesh, 7))).toHaveLength(2);
  });

  it('keeps all tasks serving while a host is drained, and uses the host again when it is active', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 6));
    atRest(mesh, 5_000);
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h2', availability: 'drain' });
    for (let i = 0; i < 40; i++) {
      runFor(mesh, 100);
      const tasks = [...(hostOf(mesh, 3).agent?.process.zone.services.values() ?? [])].flatMap(
        (s) => s.tasks,
      );
      expect(tasks).toHaveLength(6);
    }
    atRest(mesh, 20_000);
    expect(runningOn(hostOf(mesh, 2))).toEqual([]);
    commandOk(mesh, hostOf(mesh, 3), { command: 'setAvailability', host: 'h2', availability: 'active' });
    commandOk(mesh, hostOf(mesh, 3), { command: 'scale', service: 'web', replicas: 9 });
    atRest(mesh, 20_000);
    expect(runningOn(hostOf(mesh, 2)).length).toBeGreaterThan(0);
  });

  it('reaches a host that joins later', () => {
    const mesh = readyMesh(3);
    for (let i = 0; i < 8; i++) deploy(mesh, hostOf(mesh, 1), serviceSpec(`s${i}`, 2));
    atRest(mesh, 10_000);
    const joiner = addHost(mesh);
    const tookMs = atRest(mesh, 10_000);
    expect(tookMs).toBeLessThan(3_000);
    expect(stateOf(joiner).services.size).toBe(8);
    expect(starts(mesh)).toBe(16);
  });

  it('of 200 tasks settles within 2 s, and starts each once', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 200));
    expect(atRest(mesh, 10_000, 250)).toBeLessThan(2_000);
    expect(starts(mesh)).toBe(200);
  });

  it("accepts Docker's notation for no entrypoint", () => {
    const mesh = readyMesh(1);
    const ContainerSpec = { Image: 'web:1', Command: [''], Args: ['serve'] };
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { TaskTemplate: { ContainerSpec } }));
    atRest(mesh, 10_000);
    const plans = [...hostOf(mesh, 1).engine.containers.values()].map(({ plan }) => plan);
    expect(plans).toMatchObject([{ command: [], args: ['serve'] }]);
  });
});
