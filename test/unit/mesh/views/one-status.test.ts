/** Every host gives the same status (rule V36). */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { createRandom } from '../../../../protocol/base/random.ts';
import { currentObservers } from '../../../../protocol/membership/verdict/observers.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { createMesh, heal, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { startTwin } from '../../../../sim/mesh/twins.ts';
import { cutBothWays, cutOneWay } from '../../../../sim/network/paths.ts';
import { pick } from '../../../../sim/run/event.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const range = parseAddressRange('10.208.0.0/16')!;
const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 8) }, (_, at) => at + 1);

function agreedProblems(hosts: Host[]) {
  const [first = [], ...others] = hosts.map((host) => listProblems(stateOf(host)));
  for (const problems of others) expect(problems).toEqual(first);
  return first;
}

function loseOverlay(host: Host, others: Host[]): void {
  host.net.lost = others.map(({ net }) => net.block!);
  const up = { ...stateOf(host).network.up!, lost: host.net.lost };
  host.agent!.loop.post({ kind: 'network', up, failure: null });
}

it.each(SEEDS)('all hosts list the same problems with any one pair cut (seed %i)', (seed) => {
  const random = createRandom(seed);
  const mesh = createMesh({ hosts: pick(random, [3, 3, 4, 5, 8]), seed, range });
  runFor(mesh, 15_000);
  const from = pick(random, mesh.hosts);
  const others = mesh.hosts.filter((host) => host !== from);
  const to = pick(random, others);
  const cut = pick(random, [cutBothWays, cutOneWay, null]);
  cut?.(mesh.net.paths, from.id, to.id);
  const missesHeartbeats = cut !== null && currentObservers(stateOf(to), from.id).includes(to.id);
  if (!missesHeartbeats || pick(random, [true, false])) loseOverlay(to, [from]);
  if (pick(random, [true, false])) {
    killAgent(to);
    startAgent(to);
  }
  runFor(mesh, 60_000);

  // An accused host refutes once a minute, which must not hide the cut.
  for (let second = 0; second < 70; second++) {
    const texts = agreedProblems(mesh.hosts).map(({ text }) => text);
    expect(texts.filter((text) => text.includes(from.name) && text.includes(to.name))).not.toEqual([]);
    runFor(mesh, 1_000);
  }
  heal(mesh);
  loseOverlay(to, []);
  runFor(mesh, 40_000);
  expect(agreedProblems(mesh.hosts)).toEqual([]);
});

it('a path that is lost for a moment costs no write', () => {
  const mesh = readyMesh(3, { range });
  const host = hostOf(mesh, 1);
  runFor(mesh, 10_000);
  const { seq } = stateOf(host).meta;
  for (const lost of [[hostOf(mesh, 2)], [], [hostOf(mesh, 2)], []]) {
    loseOverlay(host, lost);
    runFor(mesh, 10_000);
  }
  expect(stateOf(host).meta.seq).toBe(seq);
});

it.each(['original', 'copy'])(
  'all hosts name both addresses of a copied machine if the %s stays',
  (stayer) => {
    const mesh = readyMesh(3);
    const original = hostOf(mesh, 1);
    if (stayer === 'copy') killAgent(original);
    const copy = startTwin(mesh, original, '10.0.0.99');
    runFor(mesh, 3_000);
    if (stayer === 'copy') startAgent(original);
    runFor(mesh, 60_000);
    const problems = agreedProblems([stayer === 'copy' ? copy : original, hostOf(mesh, 2), hostOf(mesh, 3)]);
    expect(problems).toMatchObject([{ kind: 'host-fault' }]);
    for (const part of [original.address, copy.address, 'either may be the copy'])
      expect(problems[0]?.cause).toContain(part);
  },
);

it('all hosts show a dispute that one of them has heard of, until it ends', () => {
  const mesh = readyMesh(3);
  const state = stateOf(hostOf(mesh, 1));
  state.gossip.disputes.set(state.self, { by: hostOf(mesh, 2).id, at: state.now });
  runFor(mesh, 3_000);
  const cause = expect.stringContaining('h2 has removed h1, but h1 ignores that');
  expect(agreedProblems(mesh.hosts)).toMatchObject([{ kind: 'dispute', cause }]);
  runFor(mesh, 160_000);
  expect(agreedProblems(mesh.hosts)).toEqual([]);
});
