import { describe, expect, it } from 'vitest';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE } from '../../../../protocol/rows/records/claim.ts';
import { type Row, rowKey } from '../../../../protocol/rows/records/row.ts';
import { signRow } from '../../../../protocol/rows/records/sign.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { hang, recover } from '../../../../sim/engine/outage.ts';
import { TRUE_WALL_MS } from '../../../../sim/machine/clocks.ts';
import { createCrypto, MESH } from '../../../../sim/machine/crypto.ts';
import { keepSnapshot, restoreSnapshot, wipe } from '../../../../sim/machine/disk.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  command,
  commandOk,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, idsOf, readyMesh, starts } from '../scenario.ts';

const ownClaims = (host: Host) => claimsOf(host).filter(({ origin }) => origin === host.id);

describe('a store', () => {
  it('that is full makes commands fail without a trace, until it works again (rule R8)', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    hostOf(mesh, 2).disk.isFull = true;
    const refused = command(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 6 });
    runFor(mesh, 5_000);
    expect(refused.result).toMatchObject({ ok: false, failure: { code: 'READ_ONLY' } });
    expect(idsOf(mesh)).toEqual(before);
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas: 4 });
    runFor(mesh, 5_000);
    hostOf(mesh, 2).disk.isFull = false;
    atRest(mesh, 15_000);
    commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 6 });
    atRest(mesh, 10_000);
    expect(idsOf(mesh)).toHaveLength(6);
  });

  it('holds the rows on which an unchanged command rests, before the command is answered (rule R8)', () => {
    const mesh = readyMesh(2);
    const [a, b] = mesh.hosts;
    deploy(mesh, a!, serviceSpec('web', 1));
    atRest(mesh, 5_000);
    split(mesh, [a!], [b!]);
    const scale = { command: 'scale', service: 'web', replicas: 2 } as const;
    commandOk(mesh, a!, scale);
    const rows = [...stateOf(a!).table.rows.values()].filter(({ group }) => group === 'Mode');
    b!.agent?.loop.post({ kind: 'message', from: a!.id, message: { type: 'rows', how: 'repair', rows } });
    let stored: unknown;
    command(mesh, b!, scale, () => {
      stored = rows.map((row) => b!.disk.rows.get(rowKey(row))?.seq);
    });
    runFor(mesh, 1_000);
    expect(stored).toEqual(rows.map(({ seq }) => seq));
  });

  it('that has lost its counters gets them back from its rows', () => {
    const mesh = readyMesh(2);
    const host = hostOf(mesh, 1);
    deploy(mesh, host, serviceSpec('web', 2));
    atRest(mesh, 5_000);
    killAgent(host);
    host.disk.meta = { epoch: 1, seq: 0, hlc: 0 };
    startAgent(host);
    atRest(mesh, 20_000);
    expect(stateOf(hostOf(mesh, 2)).table.epochs.get(host.id)).toBe(1);
    commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 0 });
    atRest(mesh, 10_000);
    expect(idsOf(mesh)).toEqual([]);
  });

  it('that has lost its counters takes commands, even if its clock is behind (rule R12)', () => {
    const mesh = readyMesh(3);
    const [early, host] = mesh.hosts;
    early!.clockOffsetMs = 20_000;
    deploy(mesh, early!, serviceSpec('web', 1));
    runFor(mesh, 1_000);
    killAgent(host!);
    host!.disk.meta = { epoch: 1, seq: 0, hlc: 0 };
    startAgent(host!);
    runFor(mesh, 3_000);
    commandOk(mesh, host!, { command: 'scale', service: 'web', replicas: 2 });
    atRest(mesh, 10_000);
    expect(idsOf(mesh)).toHaveLength(2);
  });

  it('that has lost all records of other hosts does not make its host act alone', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    atRest(mesh, 5_000);
    const idle = mesh.hosts.find((host) => running(host.engine).length === 0)!;
    killAgent(idle);
    for (const [key, row] of idle.disk.rows)
      if (row.origin !== idle.id && ['host', 'claim'].includes(row.kind)) idle.disk.rows.delete(key);
    startAgent(idle);
    atRest(mesh, 20_000);
    expect(starts(mesh)).toBe(1);
  });

  it.each([true, false])(
    'put back to the time of a bid stops no container that has won since (counters too: %s)',
    (losesCounters) => {
      const mesh = readyMesh(3);
      const [a, b] = mesh.hosts;
      command(mesh, a!, { command: 'deploy', stack: null, services: [serviceSpec('web', 6)] });
      runFor(mesh, 15);
      expect(ownClaims(b!).map(({ run }) => run)).toEqual([CLAIM_PHASE.bidding, CLAIM_PHASE.bidding]);
      keepSnapshot(b!.disk);
      atRest(mesh, 5_000);
      const before = idsOf(mesh);
      killAgent(b!);
      const { meta } = b!.disk;
      restoreSnapshot(b!.disk);
      if (!losesCounters) b!.disk.meta = meta;
      startAgent(b!);
      atRest(mesh, 20_000);
      expect(idsOf(mesh)).toEqual(before);
      expect(starts(mesh)).toBe(6);
    },
  );

  it('put back to before a task was released does not start that task again', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    atRest(mesh, 5_000);
    const first = mesh.hosts.find((host) => running(host.engine).length === 1)!;
    const others = mesh.hosts.filter((host) => host !== first);
    split(mesh, [first], others);
    runUntilTrue(mesh, 20_000, () => idsOf(mesh).length === 2);
    const second = others.find((host) => running(host.engine).length === 1)!;
    runFor(mesh, 1_000);
    keepSnapshot(second.disk);
    heal(mesh);
    atRest(mesh, 20_000);
    killAgent(second);
    restoreSnapshot(second.disk);
    startAgent(second);
    atRest(mesh, 20_000);
    expect(starts(mesh)).toBe(2);
  });

  it.each([
    ['what to run', 'TaskTemplate', 1_000],
    ['what to run', 'TaskTemplate', 3_000],
    ['how many', 'Mode', 1_000],
  ])(
    'without the row that says %s (%s) moves no task within %i ms, until others give the row back',
    (...row) => {
      const [, group, aloneMs] = row;
      const mesh = readyMesh(3);
      const [a, b, c] = mesh.hosts;
      deploy(mesh, b!, serviceSpec('web', 6));
      atRest(mesh, 5_000);
      const before = idsOf(mesh);
      killAgent(b!);
      for (const [key, { kind, group: of }] of b!.disk.rows)
        if (kind === 'service' && of === group) b!.disk.rows.delete(key);
      split(mesh, [b!], [a!, c!]);
      startAgent(b!);
      runFor(mesh, aloneMs);
      heal(mesh);
      atRest(mesh, 10_000);
      expect(idsOf(mesh)).toEqual(before);
      expect(starts(mesh)).toBe(6);
    },
  );

  it.each([
    ['heard before it has started', 0, 100],
    ['heard after it has started', 0, 110],
    ['its clock at 1970', -TRUE_WALL_MS, 42],
  ])(
    'that is lost (%s) costs no container and no service, and its host works on (rule R5)',
    (_, clockOffsetMs, seed) => {
      const mesh = readyMesh(3, { seed });
      deploy(mesh, hostOf(mesh, 2), serviceSpec('web', 6));
      atRest(mesh, 5_000);
      const before = idsOf(mesh);
      killAgent(hostOf(mesh, 2));
      wipe(hostOf(mesh, 2).disk);
      hostOf(mesh, 2).clockOffsetMs = clockOffsetMs;
      startAgent(hostOf(mesh, 2));
      atRest(mesh, 20_000);
      expect(idsOf(mesh)).toEqual(before);
      expect(stateOf(hostOf(mesh, 2)).services.size).toBe(1);
      expect(stateOf(hostOf(mesh, 1)).table.epochs.get(hostOf(mesh, 2).id)).toBe(2);
      hostOf(mesh, 2).clockOffsetMs = 0;
      runFor(mesh, 3_000);
      commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 7 });
      atRest(mesh, 10_000);
    },
  );

  it('that is lost starts no task elsewhere while the engine is slow to list containers (rule R5)', () => {
    const mesh = readyMesh(3);
    const host = hostOf(mesh, 2);
    deploy(mesh, host, serviceSpec('web', 6));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    killAgent(host);
    wipe(host.disk);
    startAgent(host);
    for (let ms = 0; ms < 1_000 && stateOf(host).local.engine === null; ms++) runFor(mesh, 1);
    hang(host.engine);
    runFor(mesh, 8_000);
    recover(host.engine);
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toEqual(before);
    expect(starts(mesh)).toBe(6);
  });
});

describe('a clock that is a day ahead', () => {
  it('makes commands fail but touches no container, until it is right again (rule R13)', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    hostOf(mesh, 2).clockOffsetMs = 24 * 3_600_000;
    runFor(mesh, 3_000);
    const refused = command(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 6 });
    runFor(mesh, 2_000);
    expect(refused.result).toMatchObject({ ok: false, failure: { code: 'CLOCK_OFF' } });
    expect(idsOf(mesh)).toEqual(before);
    hostOf(mesh, 2).clockOffsetMs = 0;
    runFor(mesh, 3_000);
    commandOk(mesh, hostOf(mesh, 2), { command: 'scale', service: 'web', replicas: 6 });
    atRest(mesh, 10_000);
    expect(idsOf(mesh)).toHaveLength(6);
  });

  it('on a host that was alone makes others hold aside only the rows with such stamps', () => {
    const mesh = readyMesh(3);
    const [a, b, c] = mesh.hosts;
    split(mesh, [a!], [b!, c!]);
    runFor(mesh, 15_000);
    a!.clockOffsetMs = 24 * 3_600_000;
    runFor(mesh, 1_000);
    commandOk(mesh, a!, { command: 'deploy', stack: null, services: [serviceSpec('early', 1)] });
    heal(mesh);
    runFor(mesh, 20_000);
    expect(hostState(stateOf(b!), a!.id)).toBe('alive');
    expect(stateOf(b!).services.size).toBe(0);
    expect(stateOf(b!).table.aside.size).toBeGreaterThan(0);
    deploy(mesh, b!, serviceSpec('web', 3));
    runFor(mesh, 5_000);
    expect(idsOf(mesh).length).toBeGreaterThanOrEqual(3);
  });
});

describe('a row', () => {
  const alertOf = (by: string, byId: string, about: string, seq: number, says = 'unreachable'): Row =>
    signRow(createCrypto(by), MESH, {
      kind: 'alert',
      id: about,
      group: 'verdict',
      origin: byId,
      hlc: 0,
      epoch: 1,
      seq,
      body: encode({ incarnation: 9, says, silentMs: 60_000 }),
    });

  it('of a single hostile observer fails no host, however often it comes (rule V2)', () => {
    const mesh = readyMesh(5);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 5));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    const [liar, victim, ...others] = mesh.hosts;
    for (let i = 0; i < 60; i++) {
      const rows = [alertOf('h1', liar!.id, victim!.id, 100_000 + i)];
      for (const host of others)
        host.agent?.loop.post({
          kind: 'message',
          from: liar!.id,
          message: { type: 'rows', how: 'flood', rows },
        });
      runFor(mesh, 500);
      for (const host of others) expect(hostState(stateOf(host), victim!.id)).not.toBe('failed');
    }
    expect(idsOf(mesh)).toEqual(before);
  });

  it('is refused if its signature is forged, or if its origin must not write it', () => {
    const mesh = readyMesh(2);
    const [a, b] = mesh.hosts;
    const forged = { ...alertOf('h1', a!.id, 'somebody', 500), sig: new Uint8Array(64) };
    const foreign = { ...alertOf('h1', a!.id, b!.id, 501), kind: 'host', group: 'self' };
    a!.agent?.loop.post({
      kind: 'message',
      from: b!.id,
      message: { type: 'rows', how: 'flood', rows: [forged, foreign] },
    });
    runFor(mesh, 100);
    b!.agent?.loop.post({
      kind: 'message',
      from: a!.id,
      message: { type: 'rows', how: 'flood', rows: [forged, foreign] },
    });
    runFor(mesh, 100);
    expect(stateOf(b!).gossip.counters.refused).toBe(2);
    atRest(mesh, 5_000);
  });

  it('with number 12 can come before number 11 (rule R6)', () => {
    const mesh = readyMesh(3);
    const [a, b, origin] = mesh.hosts;
    split(mesh, [origin!], [a!, b!]);
    const late = alertOf('h3', hostOf(mesh, 3).id, a!.id, 11, 'alive');
    const early = alertOf('h3', hostOf(mesh, 3).id, b!.id, 12, 'alive');
    const give = (rows: Row[]): void =>
      a!.agent?.loop.post({ kind: 'message', from: b!.id, message: { type: 'rows', how: 'repair', rows } });
    give([early]);
    runFor(mesh, 10);
    give([late]);
    runFor(mesh, 10);
    const held = [...stateOf(a!).table.rows.values()]
      .filter((row) => row.kind === 'alert')
      .map((row) => row.seq);
    expect(held.sort((x, y) => x - y)).toEqual([11, 12]);
  });

  it('waits if it comes before the certificate of its origin', () => {
    const mesh = readyMesh(2);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
    atRest(mesh, 5_000);
    const joiner = addHost(mesh);
    const rows = [...stateOf(hostOf(mesh, 1)).table.rows.values()].filter((row) => row.kind !== 'member');
    runFor(mesh, 200);
    joiner.agent?.loop.post({
      kind: 'message',
      from: hostOf(mesh, 1).id,
      message: { type: 'rows', how: 'repair', rows },
    });
    atRest(mesh, 10_000);
    expect(starts(mesh)).toBe(2);
  });
});

describe('a mesh that was off for five weeks', () => {
  it('loses no service when one disk dies at its start, and brings back no removed one (rule R7)', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('kept', 2), serviceSpec('removed', 2));
    atRest(mesh, 5_000);
    commandOk(mesh, hostOf(mesh, 2), { command: 'removeServices', services: ['removed'] });
    atRest(mesh, 20_000);
    for (const host of mesh.hosts) cutPower(host);
    for (const host of mesh.hosts) host.clockOffsetMs = 35 * 24 * 3_600_000;
    wipe(hostOf(mesh, 2).disk);
    for (const host of mesh.hosts) boot(host);
    // The host without a store knows no other host, so they must dial it.
    runUntilTrue(mesh, 30_000, () => stateOf(hostOf(mesh, 2)).services.size === 1);
    atRest(mesh, 30_000);
    for (const host of mesh.hosts)
      expect([...stateOf(host).services.values()].map(({ name }) => name)).toEqual(['kept']);
  });
});
