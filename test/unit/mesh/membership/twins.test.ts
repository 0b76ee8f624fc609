import { describe, expect, it } from 'vitest';
import { nextHlc } from '../../../../protocol/base/time.ts';
import { encode } from '../../../../protocol/base/wire/codec.ts';
import { createStartNonce, ownStartNonce } from '../../../../protocol/membership/verdict/duplicate-key.ts';
import { displayedAddress } from '../../../../protocol/membership/verdict/view.ts';
import { signRow } from '../../../../protocol/rows/records/sign.ts';
import { bodyByOrigin } from '../../../../protocol/rows/records/table.ts';
import { answerFreshness } from '../../../../protocol/views/queries/hosts.ts';
import { createCrypto, MESH } from '../../../../sim/machine/crypto.ts';
import { wipe } from '../../../../sim/machine/disk.ts';
import { killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { deploy, type Mesh, runFor, runUntilTrue, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { containersOf, startTwin } from '../../../../sim/mesh/twins.ts';
import { receive } from '../../../../sim/network/fabric.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

const PLACE = '10.250.0.1';

describe('two live hosts with one key (rule V6)', () => {
  it('end with the copy leaving, while the original keeps its containers, and both report it', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 6));
    atRest(mesh, 5_000);
    const [original, before] = [hostOf(mesh, 2), runningOn(hostOf(mesh, 2))];
    const copy = startTwin(mesh, original, PLACE);
    let lastWords = '';
    const listen = (): void => {
      lastWords = copy.agent?.process.logs.find(({ level }) => level === 'error')?.text ?? lastWords;
    };
    runUntilTrue(mesh, 20_000, () => {
      listen();
      return mesh.retired.has(copy);
    });
    atRest(mesh, 30_000);
    expect(lastWords).toContain('run `shoal join INVITE`');
    expect(hostOf(mesh, 2)).toBe(original);
    expect(runningOn(original)).toEqual(before);
    expect(answerFreshness(stateOf(original)).warnings.join()).toContain(PLACE);
  });

  it('are listed with the address in their record when both are down, on every host', () => {
    const mesh = readyMesh(3);
    const { id, address } = hostOf(mesh, 2);
    killAgent(hostOf(mesh, 2));
    const heard = stateOf(hostOf(mesh, 1)).membership.peers.get(id)!;
    Object.assign(heard, {
      heardFrom: { address: PLACE, port: 7946 },
      heardIncarnation: heard.heardIncarnation + 1,
    });
    runFor(mesh, 5_000);
    for (const asked of [1, 3])
      expect(displayedAddress(stateOf(hostOf(mesh, asked)), id)?.address).toBe(address);
  });

  /** Delivers a host record of a copy of h2, by way of h1. */
  function hearCopy(mesh: Mesh, wroteAt: number, starts: number | undefined): void {
    const original = hostOf(mesh, 2);
    const state = stateOf(original);
    const body = bodyByOrigin(state.table, 'host', state.self, 'self')!;
    const copys = { ...body, nonce: createStartNonce(wroteAt, 1), twin: ownStartNonce(state), starts };
    const row = signRow(createCrypto('h2'), MESH, {
      ...{ kind: 'host', id: state.self, group: 'self', body: encode(copys) },
      ...{ origin: state.self, hlc: nextHlc(0, wroteAt), epoch: state.meta.epoch + 1, seq: 1 },
    });
    receive(original, hostOf(mesh, 1).id, { type: 'rows', how: 'repair', rows: [row] });
    runFor(mesh, 1_000);
  }

  it.each([
    ['is not known to have counted to, its clock being ahead', 20],
    ['may have counted to since it wrote what comes late', undefined],
  ])(
    'let the original count its starts from above those that a copy %s, so that others accept its heartbeats',
    (_what, aheadS) => {
      const mesh = readyMesh(3);
      const state = stateOf(hostOf(mesh, 2));
      const wroteAt = state.wall;
      runFor(mesh, 20_000);
      const nowS = Math.floor(state.wall / 1_000);
      const starts = aheadS && nowS + aheadS;
      hearCopy(mesh, wroteAt, starts);
      expect(hostOf(mesh, 2).starts).toBeGreaterThan((starts ?? nowS) + 3);
    },
  );

  it('make no step fail if the copy has reached the highest number of starts', () => {
    const mesh = readyMesh(3);
    const original = hostOf(mesh, 2);
    const { wall } = stateOf(original);
    runFor(mesh, 5_000);
    hearCopy(mesh, wall, 4_000_000_000);
    runFor(mesh, 10_000);
    const kinds = original.agent!.process.logs.map(({ data }) => data.kind);
    expect(kinds).not.toContain('step-failed');
  });

  it("are told apart even if the original's main loop is slow", () => {
    const mesh = readyMesh(3);
    const original = hostOf(mesh, 2);
    const copy = startTwin(mesh, original, PLACE);
    original.slowMs = 1_500;
    runUntilTrue(mesh, 30_000, () => mesh.retired.has(copy));
  });

  it('end with the original leaving if it started later, and its containers run on', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 6));
    atRest(mesh, 5_000);
    const original = hostOf(mesh, 2);
    killAgent(original);
    startTwin(mesh, original, PLACE);
    runFor(mesh, 2_000);
    const before = containersOf(original);
    startAgent(original);
    runUntilTrue(mesh, 20_000, () => mesh.retired.has(original));
    atRest(mesh, 60_000);
    expect(hostOf(mesh, 2).address).toBe(PLACE);
    expect(containersOf(original)).toEqual(before);
  });

  it('are not seen in a host that has lost its store several times', () => {
    const mesh = readyMesh(3);
    const host = hostOf(mesh, 2);
    deploy(mesh, host, serviceSpec('web', 6));
    atRest(mesh, 5_000);
    for (let life = 0; life < 3; life++) {
      killAgent(host);
      wipe(host.disk);
      startAgent(host);
      atRest(mesh, 30_000);
    }
    expect(stateOf(host).membership.twin).toMatchObject({ stayer: null, leaver: null, isOut: false });
  });
});
