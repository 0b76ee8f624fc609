/**
 * A dead host's replacement is recognised, and so is the failover that a dead host prevents (rules T4, F7).
 */

import { expect, it } from 'vitest';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { addHost, commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { pick } from '../../../sim/run/event.ts';
import { streamOf } from '../../../sim/world/world.ts';
import { fixesText } from '../mesh/advice.ts';
import { FENCED, problemsAt, story, writers } from './story.ts';

const riskAt = (host: Host) => listRisks(stateOf(host)).find(({ kind }) => kind === 'no-failover');
const removalIn = (text?: string | null): string[] =>
  text?.match(/`shoal host rm ([^`]+)`/)?.[1]?.split(' ') ?? [];

it.each([1, 2, 3, 4, 5])('a host with the name or address of a dead one is named, seed %i', (seed) => {
  const { mesh, primary, other } = story(3, { copies: 1 }, { seed });
  const shared = [[], ['name'], ['address'], ['name', 'address']][seed % 4]!;
  cutPower(primary);
  runFor(mesh, pick(streamOf(mesh.world, 'gap'), [0, 30_000]));
  mesh.net.hosts.delete(primary.id);
  mesh.options.equip = (host) => {
    if (shared.includes('name')) host.shownName = primary.name;
    if (shared.includes('address')) host.address = primary.address;
  };
  const next = addHost(mesh, other);
  runFor(mesh, 30_000);
  const [problem, ...more] = problemsAt(other, 'host-failed', 'host-silent');
  expect([problem?.key, ...more]).toEqual([`host:${primary.id}`]);
  expect(removalIn(problem?.fixes?.map(({ command }) => `\`${command}\``).join())).toEqual(
    shared.length > 0 ? [primary.id] : [],
  );
  if (shared.length === 0) return;
  expect(problem?.cause).toMatch(new RegExp(`has the same ${shared.join(' and ')}$`));
  expect(problem?.fixes?.[0]).toMatchObject({ command: null, loses: null });
  expect(fixesText(problem)).toContain(`\`shoal volume use data ${next.id}\``);
  commandOk(mesh, other, { command: 'removeHost', host: primary.id });
  expect(problemsAt(other, 'host-failed', 'host-silent')).toEqual([]);
});

it.each([1, 2, 3, 4, 5, 6])('the risk is listed exactly if no failover would follow, seed %i', (seed) => {
  const { mesh, primary, standbyHost, others } = story(3 + (seed % 3), FENCED, { seed });
  const dead = others.slice(0, pick(streamOf(mesh.world, 'dead'), [1, 2]));
  for (const host of dead) cutPower(host);
  runFor(mesh, 30_000);
  const risk = riskAt(standbyHost);
  const isMajority = 2 * dead.length < mesh.hosts.length;
  expect(removalIn(risk?.fix).sort()).toEqual(risk && isMajority ? dead.map(({ id }) => id).sort() : []);
  cutPower(primary);
  runFor(mesh, 60_000);
  expect(writers(mesh)).toHaveLength(risk ? 0 : 1);
});

it('the advised removal brings the failover back', () => {
  const { mesh, primary, other } = story(4, FENCED);
  cutPower(other);
  runFor(mesh, 30_000);
  for (const host of removalIn(riskAt(primary)?.fix))
    commandOk(mesh, primary, { command: 'removeHost', host });
  runFor(mesh, 5_000);
  expect(riskAt(primary)).toBeUndefined();
  cutPower(primary);
  runFor(mesh, 60_000);
  expect(writers(mesh)).toHaveLength(1);
});
