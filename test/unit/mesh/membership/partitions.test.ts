import { describe, expect, it } from 'vitest';
import { hostBody, hostState } from '../../../../protocol/membership/verdict/view.ts';
import { writeRow } from '../../../../protocol/rows/records/write.ts';
import { watch } from '../../../../sim/checks/index.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { killAgent } from '../../../../sim/machine/host.ts';
import { commandOk, deploy, heal, runFor, serviceSpec, split, stateOf } from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { atRest, idsOf, readyMesh } from '../scenario.ts';

describe('a partition', () => {
  it('of 2 and 3 hosts keeps deploys and changes of both sides, and the original containers', () => {
    const mesh = readyMesh(5);
    const [a, b, c, d, e] = mesh.hosts;
    deploy(mesh, a!, serviceSpec('web', 5));
    atRest(mesh, 5_000);
    const original = idsOf(mesh);
    split(mesh, [a!, b!], [c!, d!, e!]);
    runFor(mesh, 15_000);
    expect(idsOf(mesh).length).toBe(10);
    deploy(mesh, a!, serviceSpec('left', 2));
    deploy(mesh, e!, serviceSpec('right', 2));
    // Change different field groups of one service on the two sides. Both must stay (rule R2).
    commandOk(mesh, b!, { command: 'scale', service: 'web', replicas: 6 });
    const labelled = serviceSpec('web', 5, { Labels: { tier: 'front' } });
    deploy(mesh, d!, labelled);
    runFor(mesh, 5_000);
    heal(mesh);
    expect(atRest(mesh, 30_000)).toBeLessThan(15_000);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(original));
    const web = [...stateOf(c!).services.values()].find(({ name }) => name === 'web');
    expect(web?.spec).toMatchObject({ Mode: { Replicated: { Replicas: 6 } }, Labels: { tier: 'front' } });
    expect([...stateOf(a!).services.values()].map(({ name }) => name).sort()).toEqual([
      'left',
      'right',
      'web',
    ]);
  });

  it('in which one side has failed a host without an agent leaves all hosts with the same verdict', () => {
    const mesh = readyMesh(5);
    const [a, b, c, d, down] = mesh.hosts;
    deploy(mesh, a!, serviceSpec('web', 5));
    atRest(mesh, 5_000);
    killAgent(down!);
    runFor(mesh, 5_000);
    const judged = () => [a, b, c, d].map((host) => hostState(stateOf(host!), down!.id));
    expect(judged()).toEqual(['agent-down', 'agent-down', 'agent-down', 'agent-down']);
    split(mesh, [a!, b!], [c!, d!, down!]);
    runFor(mesh, 15_000);
    expect(judged()).toEqual(['failed', 'failed', 'agent-down', 'agent-down']);
    heal(mesh);
    runFor(mesh, 15_000);
    expect(new Set(judged()).size).toBe(1);
  });

  it('in which both sides have replaced the same tasks leaves one container for each', () => {
    const mesh = readyMesh(4);
    const [a, b, c, down] = mesh.hosts;
    // Tasks without a port stay with a host for a minute after its agent went down.
    deploy(mesh, a!, serviceSpec('web', 12, { EndpointSpec: { Ports: [] } }));
    atRest(mesh, 10_000);
    killAgent(down!);
    runFor(mesh, 5_000);
    split(mesh, [a!], [b!, c!, down!]);
    runFor(mesh, 80_000);
    heal(mesh);
    runFor(mesh, 75_000);
    const named = [a, b, c].flatMap((host) =>
      [...host!.agent!.process.zone.services.values()].flatMap(({ tasks }) => tasks.map((task) => task.host)),
    );
    expect(named).not.toContain(down!.id);
    const claims = [a, b, c].flatMap((host) => running(host!.engine).map(({ claim }) => claim));
    expect(claims.length).toBe(12);
    expect(new Set(claims).size).toBe(12);
  });

  it('in which both sides create the same name leaves it to the first service, and the second runs on (rule R3)', () => {
    const mesh = readyMesh(2);
    const [a, b] = mesh.hosts;
    split(mesh, [a!], [b!]);
    runFor(mesh, 10_000);
    deploy(mesh, a!, serviceSpec('web', 1));
    deploy(mesh, b!, serviceSpec('web', 2));
    runFor(mesh, 3_000);
    heal(mesh);
    atRest(mesh, 30_000);
    expect([...stateOf(b!).services.values()].map(({ name }) => name).sort()).toEqual(['web', 'web~2']);
  });

  it('does not bring back a service that one side has removed and the other has changed', () => {
    const mesh = readyMesh(2);
    const [a, b] = mesh.hosts;
    deploy(mesh, a!, serviceSpec('web', 2));
    atRest(mesh, 5_000);
    split(mesh, [a!], [b!]);
    runFor(mesh, 10_000);
    commandOk(mesh, a!, { command: 'removeServices', services: ['web'] });
    commandOk(mesh, b!, { command: 'scale', service: 'web', replicas: 4 });
    runFor(mesh, 3_000);
    heal(mesh);
    atRest(mesh, 30_000);
    expect(idsOf(mesh)).toEqual([]);
    expect(stateOf(b!).services.size).toBe(0);
  });

  it('between two hosts that a third one still reaches fails neither of them (rule V2)', () => {
    const mesh = readyMesh(3);
    const [a, b, c] = mesh.hosts;
    deploy(mesh, a!, serviceSpec('web', 3));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    cutBothWays(mesh.net.paths, a!.id, b!.id);
    runFor(mesh, 20_000);
    const rows = mesh.net.sent.get('rows') ?? 0;
    for (let second = 0; second < 40; second++) {
      runFor(mesh, 1_000);
      for (const host of mesh.hosts) {
        for (const other of mesh.hosts) expect(hostState(stateOf(host), other.id)).not.toBe('failed');
      }
    }
    expect((mesh.net.sent.get('rows') ?? 0) - rows).toBeLessThan(40);
    expect(idsOf(mesh)).toEqual(before);
    expect(c).toBeDefined();
    heal(mesh);
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toEqual(before);
  });

  it('lets a host that is alone fail all others, in spite of objections from before', () => {
    const mesh = readyMesh(9);
    const [alone, ...others] = mesh.hosts;
    for (const host of others) {
      for (const { id } of others.filter((other) => other !== host)) {
        const { incarnation = 0 } = hostBody(stateOf(host), id) ?? {};
        writeRow(stateOf(host), 'alert', id, 'verdict', { incarnation, says: 'alive', silentMs: 0 });
      }
    }
    runFor(mesh, 3_000);
    split(mesh, [alone!], others);
    runFor(mesh, 30_000);
    expect(others.map(({ id }) => hostState(stateOf(alone!), id))).toEqual(others.map(() => 'failed'));
  });

  it('in which each host reaches only two others makes none fail against the objections of those two', () => {
    const mesh = readyMesh(9);
    const { violations } = watch(mesh);
    for (const [at, host] of mesh.hosts.entries())
      for (const other of mesh.hosts.slice(at + 2, at === 0 ? -1 : undefined))
        cutBothWays(mesh.net.paths, host.id, other.id);
    runFor(mesh, 50_000);
    expect(violations).toEqual([]);
  });

  it('lets both sides take commands, which only their own hosts confirm', () => {
    const mesh = readyMesh(5);
    const [a, b, c, d, e] = mesh.hosts;
    split(mesh, [a!, b!], [c!, d!, e!]);
    runFor(mesh, 10_000);
    expect(deploy(mesh, a!, serviceSpec('left', 1)).result).toMatchObject({ kept: { others: 1, of: 1 } });
    expect(deploy(mesh, c!, serviceSpec('right', 1)).result).toMatchObject({ kept: { others: 2, of: 2 } });
  });
});
