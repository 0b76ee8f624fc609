/**
 * Today's hosts choose the same host for each duty as hosts of 0.4 do (rule K5). The formulas here are those
 * of that release.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { keepsSpareImage } from '../../../../protocol/auction/images/copies.ts';
import { jobRecordSuccessor } from '../../../../protocol/auction/jobs/finished.ts';
import { hash32 } from '../../../../protocol/base/random.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { tombstoneCollector } from '../../../../protocol/gossip/collect.ts';
import { rendezvousHostFor } from '../../../../protocol/membership/verdict/responsible.ts';
import {
  hostBody,
  hostState,
  isDrained,
  knownHosts,
  liveHosts,
  membershipView,
  noteHostChanged,
  peerOf,
} from '../../../../protocol/membership/verdict/view.ts';
import { maintainerOf } from '../../../../protocol/model/objects/readers.ts';
import { acmeHostFor } from '../../../../protocol/network/domains/orders.ts';
import { stewardOf } from '../../../../protocol/reconcile/containers/rollout.ts';
import { stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const HOSTS = 6;
const RUNS = { seed: 3_940_113, numRuns: 1_000 };

const standing = fc.record({
  verdict: fc.constantFrom('alive', 'alive', 'alive', 'suspect', 'unknown', 'stalled', 'failed', 'left'),
  role: fc.constantFrom('operator', 'operator', 'worker'),
  drained: fc.boolean(),
  hasEngine: fc.boolean(),
});
type Standing = typeof standing extends fc.Arbitrary<infer T> ? T : never;

/** Overwrites what `state` knows of each host. */
function arrange(state: State, standings: Standing[]): void {
  const hosts = knownHosts(state).map((host, at) => ({ host, ...standings[at]! }));
  for (const { host, verdict, role, hasEngine } of hosts) {
    if (host !== state.self) peerOf(state, host).state = verdict;
    Object.assign(state.gossip.members.get(host)!, { role });
    Object.assign(hostBody(state, host)!, { left: hostState(state, host) === 'left' });
    if (hasEngine) state.membership.engineGone.delete(host);
    else state.membership.engineGone.set(host, 0);
    noteHostChanged(state, host);
  }
  for (const { host, drained } of hosts)
    membershipView(state).availabilities.set(host, drained ? 'drain' : 'active');
}

function choicesOfRelease(state: State, key: string): object {
  const isOperator = (host: string): boolean => state.gossip.members.get(host)?.role === 'operator';
  const heaviest = (name: string, hosts: string[]): string | undefined =>
    hosts.reduce<string | undefined>(
      (a, b) => (a === undefined || hash32(`${name}^${b}`) > hash32(`${name}^${a}`) ? b : a),
      undefined,
    );
  const weigh = (host: string): number =>
    hash32(`${key}^${host}`) - (state.membership.engineGone.has(host) ? 2 ** 32 : 0);
  const operators = knownHosts(state).filter(isOperator);
  const active = liveHosts(state).filter((host) => !isDrained(state, host));
  return {
    steward: liveHosts(state).reduce((best, host) => (weigh(host) > weigh(best) ? host : best), state.self),
    collector: heaviest(
      'tombstones',
      operators.filter((host) => !hostBody(state, host)?.left),
    ),
    maintainer: heaviest(
      'files',
      operators.filter((host) => hostState(state, host) === 'alive'),
    ),
    heir: heaviest(key, active),
    keepsCopy: active
      .toSorted((a, b) => hash32(`${key}^${b}`) - hash32(`${key}^${a}`))
      .slice(0, 2)
      .includes(state.self),
    orderer: operators.filter((host) => ['alive', 'suspect'].includes(hostState(state, host))).sort()[0],
  };
}

it('each duty goes to the host that 0.2 chooses', async () => {
  const mesh = readyMesh(HOSTS);
  const standings = fc.array(standing, { minLength: HOSTS, maxLength: HOSTS });
  const same = fc.property(fc.integer({ min: 1, max: HOSTS }), standings, fc.string(), (self, all, key) => {
    const state = stateOf(hostOf(mesh, self));
    arrange(state, all);
    expect({
      steward: stewardOf(state, key),
      collector: tombstoneCollector(state),
      maintainer: maintainerOf(state),
      heir: jobRecordSuccessor(state, key),
      keepsCopy: keepsSpareImage(state, key),
      orderer: acmeHostFor(state, key),
    }).toEqual(choicesOfRelease(state, key));
  });
  await fc.assert(same, RUNS);
});

it('an interrupted order goes to the next host, as in 0.2', async () => {
  const same = fc.property(fc.uniqueArray(fc.string()), fc.nat(100), (hosts, breaks) => {
    expect(rendezvousHostFor(null, hosts, { turn: breaks })).toBe(hosts[breaks % hosts.length]);
  });
  await fc.assert(same, RUNS);
});

it('the hash is that of 0.2', () => {
  expect(hash32('files^h1')).toBe(3_801_467_506);
});
