/** How hosts of two sites reach and judge each other. */

import { describe, expect, it } from 'vitest';
import { checkIngress } from '../../../../agent/features/domains/checkup.ts';
import { addressInBlock, parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { HOST_SITE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { removedHostsToDial } from '../../../../protocol/gossip/removed.ts';
import { neighboursOf } from '../../../../protocol/membership/verdict/observers.ts';
import { dialAddressOf, reachabilityOf } from '../../../../protocol/membership/verdict/reachability.ts';
import { hostAddressOf, hostState } from '../../../../protocol/membership/verdict/view.ts';
import { overlayFaultCheck } from '../../../../protocol/views/problems/overlay-fault.ts';
import { ingressTests } from '../../../../protocol/views/queries/entry.ts';
import { cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  createMesh,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const range = parseAddressRange('10.208.0.0/16')!;

function twoSites(hosts = 2) {
  const mesh = readyMesh(hosts, { range, home: ['h2'] });
  runFor(mesh, 5_000);
  return { mesh, rented: hostOf(mesh, 1), nas: hostOf(mesh, 2) };
}

const peerAt = (from: Host, to: Host) => from.net.plan?.peers.find(({ block }) => block === to.net.block);
const dialledBy = (from: Host) => stateOf(from).membership.published.known.map(({ address }) => address);

/** Runs the mesh, and lists every verdict that one host has had on another meanwhile. */
function verdictsDuring(mesh: Mesh, ms: number, by: Host, on: Host): string[] {
  const seen = new Set<string>();
  for (let passed = 0; passed < ms; passed += 50) {
    runFor(mesh, 50);
    seen.add(hostState(stateOf(by), on.id));
  }
  return [...seen];
}

describe('a host behind NAT', () => {
  it('is dialled inside WireGuard, listed at its own address, and not sought after its removal (rule V32)', () => {
    const { mesh, rented, nas } = twoSites();
    expect(dialledBy(rented)).toEqual([addressInBlock(nas.net.block!, 0)]);
    expect(hostAddressOf(stateOf(rented), nas.id)?.address).toBe(stateOf(nas).facts.address);
    expect([rented.net.plan?.isBehindNat, nas.net.plan?.isBehindNat]).toEqual([undefined, true]);
    expect(ingressTests(stateOf(rented)).hosts).toMatchObject([{ name: 'h1' }]);
    cutPower(nas);
    runFor(mesh, 10_000);
    commandOk(mesh, rented, { command: 'removeHost', host: 'h2', force: true });
    expect(removedHostsToDial(stateOf(rented))).toEqual([]);
  });

  it('sends heartbeats also to the hosts that it only watches (rule V33)', () => {
    const state = stateOf(twoSites(8).nas);
    const { observed, observers } = neighboursOf(state);
    expect(observed.filter((host) => !observers.includes(host))).not.toEqual([]);
    expect(state.membership.published.peers.filter(({ watch, beat }) => watch && !beat)).toEqual([]);
  });

  it('stays alive when its line drops for four seconds (rule V34)', () => {
    const { mesh, rented, nas } = twoSites(3);
    split(mesh, [nas], [rented, hostOf(mesh, 3)]);
    expect(verdictsDuring(mesh, 4_000, rented, nas)).toEqual(['alive']);
    heal(mesh);
    expect(verdictsDuring(mesh, 10_000, rented, nas)).toEqual(['alive']);
  });

  it.each([2, 3])(
    'of %i hosts does not fail when its agent dies while the line has a long queue (rule V34)',
    (hosts) => {
      const { mesh, rented, nas } = twoSites(hosts);
      mesh.net.paths.lineMs = 900;
      runFor(mesh, 10_000);
      killAgent(nas);
      const verdicts = verdictsDuring(mesh, 40_000, rented, nas);
      expect(verdicts).not.toContain('failed');
      expect(verdicts.at(-1)).toBe('agent-down');
    },
  );

  it('learns that the other side waits for its handshake (rule X7)', () => {
    const { mesh, rented, nas } = twoSites();
    expect(peerAt(nas, rented)?.isWaiting).toBeUndefined();
    const up = { ...stateOf(rented).network.up!, awaits: [nas.net.block!] };
    rented.agent?.loop.post({ kind: 'network', up, failure: null });
    runFor(mesh, 1_000);
    expect(peerAt(nas, rented)?.isWaiting).toBe(true);
  });
});

it('sends nothing plain between sites, even if the setting is off (rule X5)', () => {
  const mesh = createMesh({ hosts: 3, range, home: ['h2'] });
  const [rented, nas] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  runFor(mesh, 2_000);
  commandOk(mesh, rented, {
    command: 'putObject',
    type: 'encryption',
    name: 'overlay',
    value: { isOn: false },
  });
  runFor(mesh, 5_000);
  for (const peer of [peerAt(rented, nas), peerAt(nas, rented)])
    expect(peer?.encryption).toMatchObject({ sends: true, takesPlain: false });
  expect(peerAt(rented, hostOf(mesh, 3))?.encryption).toBeUndefined();
});

it("changes the way to other hosts with this host's own site (rule V32)", () => {
  const { mesh, rented, nas } = twoSites();
  // Any news of the other host would renew its address too.
  killAgent(nas);
  runFor(mesh, 5_000);
  commandOk(mesh, rented, {
    command: 'setHostLabels',
    host: 'h1',
    set: { [HOST_SITE_LABEL]: 'home' },
    remove: [],
  });
  expect(dialledBy(rented)).not.toEqual([addressInBlock(nas.net.block!, 0)]);
});

it('believes returned observers at once about a host that it cannot probe (rule V39)', () => {
  const mesh = readyMesh(7, { range, home: ['h2', 'h3', 'h4', 'h5', 'h6'] });
  const lost = hostOf(mesh, 2);
  const isAloof = (host: Host) => !neighboursOf(stateOf(host)).observed.includes(lost.id);
  const judge = mesh.hosts.slice(2, 6).find(isAloof)!;
  const set = { [HOST_SITE_LABEL]: 'barn' };
  commandOk(mesh, judge, { command: 'setHostLabels', host: judge.name, set, remove: [] });
  runFor(mesh, 10_000);
  const state = stateOf(judge);
  for (const [id, peer] of state.membership.peers)
    if (id === lost.id) peer.provenAddress = null;
    else peer.returnedAt = state.now;
  cutPower(lost);
  expect(dialAddressOf(state, lost.id)).toBeUndefined();
  expect(verdictsDuring(mesh, 15_000, judge, lost)).toContain('failed');
});

it('dials a second site behind NAT only at an address from which it was heard (rule V32)', () => {
  const mesh = readyMesh(3, { range, home: ['h2', 'h3'] });
  const [nas, other] = [hostOf(mesh, 2), hostOf(mesh, 3)];
  commandOk(mesh, nas, {
    command: 'setHostLabels',
    host: 'h3',
    set: { [HOST_SITE_LABEL]: 'barn' },
    remove: [],
  });
  expect(verdictsDuring(mesh, 10_000, nas, other)).toEqual(['alive']);
  expect(dialAddressOf(stateOf(nas), other.id)?.address).toBe(stateOf(other).facts.address);
  cutPower(other);
  killAgent(nas);
  startAgent(nas);
  runFor(mesh, 1_000);
  expect(dialAddressOf(stateOf(nas), other.id)).toBeUndefined();
});

it('blames a tunnel that is down for the ports and domains behind it', async () => {
  const { mesh, rented, nas } = twoSites();
  const spec = serviceSpec('web', 1, {
    Labels: { 'shoal.host': 'http://web.test:80' },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' }] },
  });
  spec.TaskTemplate.Placement = { Constraints: ['node.hostname==h2'] };
  deploy(mesh, rented, spec);
  runFor(mesh, 10_000);
  expect(ingressTests(stateOf(rented))).toMatchObject({ cutOff: [], ports: [{ port: 8080 }] });
  rented.net.lost = [nas.net.block!];
  const up = { ...stateOf(rented).network.up!, lost: rented.net.lost };
  rented.agent?.loop.post({ kind: 'network', up, failure: null });
  runFor(mesh, 18_000);
  for (const state of [rented, nas].map(stateOf))
    expect(overlayFaultCheck(state)(state, nas.id)?.text).toContain('h1 cannot serve web.test');
  const { cutOff, ports, backends } = ingressTests(stateOf(rented));
  expect([ports, backends]).toEqual([[], []]);
  expect(await checkIngress({ hosts: [], names: [], ports: [], backends: [], cutOff })).toEqual([
    'port 8080 leads to h2, and the tunnel to that host is down',
    'web.test leads to h2, and the tunnel to that host is down',
  ]);
});

it('keeps its ways while it leaves the mesh (rule V32)', () => {
  const { mesh, rented, nas } = twoSites();
  const state = stateOf(nas);
  command(mesh, nas, { command: 'leave', force: true });
  runUntilTrue(mesh, 10_000, () => hostState(stateOf(rented), nas.id) === 'left');
  expect(reachabilityOf(state, rented.id)).toBe('public');
});
