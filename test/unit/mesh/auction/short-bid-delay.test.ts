/** A task starts one round trip after its bid, and only once (rules C6, C14). */
import { describe, expect, it } from 'vitest';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { bidDelayMs, earliestBidDelayEnd, onFloodConfirmed } from '../../../../protocol/gossip/bid-delay.ts';
import { confirmStoredRows, sendOpenBids } from '../../../../protocol/gossip/confirm.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { CLAIM_PHASE } from '../../../../protocol/rows/records/claim.ts';
import { command, type Mesh, runFor, runUntilTrue, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh, starts } from '../scenario.ts';

const ownClaims = (mesh: Mesh) =>
  mesh.hosts.flatMap((host) => claimsOfHost(stateOf(host), host.id).map((claim) => ({ host, ...claim })));

const order = (mesh: Mesh): void =>
  void command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [serviceSpec('web', 1)] });

/** Deploys one task, and runs until a host has taken its slot. Returns the time from the command. */
function takeSlot(mesh: Mesh): number {
  const from = mesh.world.now;
  order(mesh);
  while (
    mesh.world.now - from < 2_000 &&
    !ownClaims(mesh).some(({ body }) => body.run >= CLAIM_PHASE.started)
  )
    runFor(mesh, 1);
  return mesh.world.now - from;
}

describe('a bid that nobody opposes', () => {
  it('wins with its last confirmation', () => {
    const mesh = readyMesh(5);
    mesh.net.paths.delayMs = 100;
    for (const host of mesh.hosts)
      stateOf(host).gossip.storeTimes = Array(64).fill({ at: stateOf(host).now, ms: 200 });
    // The command travels one way, and the bid there and back. A fourth way would be a timed bid delay.
    expect(takeSlot(mesh)).toBeLessThan(400);
    atRest(mesh, 5_000);
    expect(starts(mesh)).toBe(1);
  });

  it.each([
    ['all do', [7], 0],
    ['one names only another bid', [8], 90],
    ['one names none', undefined, 90],
  ])('is held longer unless every rival calls it unopposed: %s', (_case, unopposed, moreMs) => {
    const mesh = readyMesh(3);
    const [state, b, c] = [stateOf(hostOf(mesh, 1)), hostOf(mesh, 2).id, hostOf(mesh, 3).id];
    const bid = { ...[...state.table.rows.values()][0]!, seq: 7 };
    state.gossip.floods = [{ seqs: new Set([7, 8]), at: state.now - 40, heard: new Map() }];
    const stored = { type: 'stored' as const, epoch: 1, seqs: [7, 8] };
    onFloodConfirmed(state, b, { ...stored, unopposed: [7, 8] });
    expect(earliestBidDelayEnd(state, bid, [b, c])).toBe(Number.POSITIVE_INFINITY);
    onFloodConfirmed(state, c, { ...stored, ...(unopposed && { unopposed }) });
    expect(earliestBidDelayEnd(state, bid, [b, c]) - state.now).toBeCloseTo(moreMs);
  });
});

it('takes no sample from a host that has got the bid only when it connected', () => {
  const mesh = readyMesh(3);
  mesh.net.paths.delayMs = 100;
  order(mesh);
  while (ownClaims(mesh).length === 0) runFor(mesh, 1);
  const { host, row } = ownClaims(mesh)[0]!;
  const state = stateOf(host);
  const [late, other] = [...state.gossip.peers.keys()];
  state.gossip.floods = [{ seqs: new Set([row.seq]), at: 0, heard: new Map() }];
  state.gossip.storeTimes = [];
  sendOpenBids(state, late!);
  const samples = [late!, other!].map((from) => {
    onFloodConfirmed(state, from, { type: 'stored', epoch: 1, seqs: [row.seq] });
    return state.gossip.storeTimes.length;
  });
  expect(samples).toEqual([0, 1]);
  expect(state.gossip.floods[0]!.heard.size).toBe(2);
});

describe('in a mesh whose hosts are not all linked', () => {
  /** Lets a flood of the first host leave 40 ms ago, and returns a function that confirms it. */
  function flood(state: State): (from: HostId) => void {
    state.gossip.floods = [{ seqs: new Set([7]), at: state.now - 40, heard: new Map() }];
    return (from) => onFloodConfirmed(state, from, { type: 'stored', epoch: 1, seqs: [7], unopposed: [7] });
  }

  it('all neighbours confirm in place of a rival without a link, and the bid waits as long again', () => {
    const mesh = readyMesh(4);
    const state = stateOf(hostOf(mesh, 1));
    const [near, other, far] = [hostOf(mesh, 2).id, hostOf(mesh, 3).id, hostOf(mesh, 4).id];
    const bid = { ...[...state.table.rows.values()][0]!, seq: 7 };
    state.gossip.peers.delete(far);
    const confirm = flood(state);
    confirm(near);
    expect(earliestBidDelayEnd(state, bid, [near, far])).toBe(Number.POSITIVE_INFINITY);
    confirm(other);
    expect(earliestBidDelayEnd(state, bid, [near, far]) - state.now).toBeCloseTo(90);
  });

  it('slow samples count until they are old and newer ones have come', () => {
    const state = stateOf(hostOf(readyMesh(2), 1));
    const delayAfter = (ageMs: number, confirmations: number): number => {
      state.gossip.storeTimes = Array(64).fill({ at: state.now - ageMs, ms: 800 });
      const confirm = flood(state);
      for (let at = 0; at < confirmations; at++) confirm(`neighbour ${at}`);
      return bidDelayMs(state);
    };
    expect(delayAfter(10_000, 7)).toBe(1_600);
    expect(delayAfter(45_000, 0)).toBe(1_600);
    expect(delayAfter(45_000, 7)).toBeCloseTo(80, -1);
  });
});

it('a host that has taken a slot tells a later bidder before it confirms any other bid of that one', () => {
  const mesh = readyMesh(2);
  command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [serviceSpec('web', 2)] });
  runFor(mesh, 15);
  const [own, bid] = ownClaims(mesh);
  expect([own?.host, bid?.host, bid?.body.run]).toEqual([...mesh.hosts, CLAIM_PHASE.bidding]);
  const state = stateOf(own!.host);
  const taken = claimsOfHost(state, state.self)[0]!;
  taken.body.run = CLAIM_PHASE.started;
  // The bid on the slot that is taken is void, so the host does not hold it.
  confirmStoredRows(state, [{ ...bid!.row, id: taken.row.id, seq: bid!.row.seq + 1 }, bid!.row]);
  expect(state.out.effects).toEqual(
    [
      { type: 'rows', how: 'flood', rows: [taken.row] },
      { type: 'stored', epoch: bid!.row.epoch, seqs: [bid!.row.seq], unopposed: [bid!.row.seq] },
    ].map((message) => ({ kind: 'send', to: bid!.host.id, message })),
  );
});

it('a host that has bid too does not call a bid unopposed', () => {
  const mesh = readyMesh(2);
  mesh.net.paths.delayMs = 400;
  // Each host takes the other for full, so both bid as soon as they know the service.
  for (const peer of mesh.hosts.flatMap((host) => [...stateOf(host).membership.peers.values()])) {
    const full = { load: { cpuMille: 0, memoryMille: 1_000, containers: 0 }, at: peer.load!.at };
    Object.defineProperty(peer, 'load', { get: () => full, set: () => undefined });
  }
  // Nobody bids against a bid that it knows, so the first one must not travel with the service.
  const { local } = stateOf(hostOf(mesh, 1));
  local.hasInventory = false;
  hostOf(mesh, 1).agent?.loop.command(
    { command: 'deploy', stack: null, services: [serviceSpec('web', 1)] },
    () => undefined,
  );
  runFor(mesh, 100);
  local.hasInventory = true;
  stateOf(hostOf(mesh, 1)).dirty.all = true;
  const { floods } = stateOf(hostOf(mesh, 1)).gossip;
  runUntilTrue(mesh, 2_000, () => ownClaims(mesh).length === 2 && floods.at(-1)?.heard.size === 1);
  expect([...floods.at(-1)!.heard.values()]).toEqual([{ unopposed: new Set() }]);
});

it('hosts expect the same winner while all have a load that the others have not heard yet', () => {
  const mesh = readyMesh(5);
  runFor(mesh, 5_000);
  const loadOf = (index: number): number => stateOf(hostOf(mesh, index)).membership.load.cpuMille;
  for (const { agent } of mesh.hosts) agent?.loop.post({ kind: 'load', cpuMille: 900, memoryMille: 0 });
  while (loadOf(1) !== 900) runFor(mesh, 1);
  expect(takeSlot(mesh)).toBeLessThan(100);
  expect(ownClaims(mesh)).toHaveLength(1);
});
