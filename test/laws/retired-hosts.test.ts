/**
 * Retiring a host takes no domain offline in silence (rule E27). The oracle keeps its own list of who answers
 * at which address.
 */

import { Resolver } from 'node:dns/promises';
import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { offlineDomainWarnings } from '../../agent/features/domains/retiring.ts';
import { onlyWorkersWarnings } from '../../protocol/control/commands/hosts/leave.ts';
import { staleRecordsFault } from '../../protocol/network/domains/retired.ts';
import { domainUnreachableFault } from '../../protocol/network/domains/visits.ts';
import { testVisitVantage } from '../../protocol/views/queries/visits.ts';
import { cutPower, type Host } from '../../sim/machine/host.ts';
import { commandOk, deploy, runFor, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../unit/mesh/scenario.ts';
import { draw, SEEDS } from './projects.ts';

const ADDRESSES = ['203.0.113.1', '203.0.113.2', '203.0.113.3', '203.0.113.4'];
const CDN = '198.51.100.1';
const SHOP = serviceSpec('web', 1, { Labels: { 'shoal.host': 'http://shop.test' } });
const RECORD_SETS = [...ADDRESSES, CDN].reduce<string[][]>(
  (sets, address) => sets.flatMap((set) => [set, [...set, address]]),
  [[]],
);

// Two of the five hosts share an address, as behind a router or after a replacement.
const story = fc.record({
  addresses: fc.shuffledSubarray([...ADDRESSES, ADDRESSES[0]!], { minLength: 5 }),
  fates: fc.shuffledSubarray(['leaves', 'is removed', 'dies and is removed', 'dies'], { minLength: 4 }),
});

afterEach(() => vi.restoreAllMocks());

/** Null: DNS does not answer. The domain also has an IPv6 address that the mesh does not know. */
function lookUp(at: Host, going: Host, records: string[] | null) {
  const four = vi.spyOn(Resolver.prototype, 'resolve4');
  if (records) four.mockResolvedValue([...records]);
  else four.mockRejectedValue({ code: 'ETIMEOUT' });
  vi.spyOn(Resolver.prototype, 'resolve6').mockResolvedValue(['2001:db8::1']);
  return offlineDomainWarnings({ loop: at.agent!.loop }, [going.id]);
}

it.each(SEEDS)('exactly the domains that depend on a host are named, with seed %i', async (seed) => {
  const { addresses, fates } = await draw(story, seed);
  const mesh = readyMesh(5, { seed });
  const first = hostOf(mesh, 1);
  const members = new Map(mesh.hosts.map((host, at) => [host, addresses[at]!]));
  const answering = new Map(members);
  const leadsTo = (hosts: typeof members, records: string[]): boolean =>
    [CDN, ...hosts.values()].some((address) => records.includes(address));
  for (const [{ id }, address] of members) {
    const set = { 'shoal.public-address': address };
    commandOk(mesh, first, { command: 'setHostLabels', host: id, set, remove: [] });
  }
  deploy(mesh, first, SHOP);
  for (const [at, fate] of fates.entries()) {
    const host = hostOf(mesh, at + 2);
    if (fate.includes('dies')) cutPower(host);
    runFor(mesh, 60_000);
    answering.delete(host);
    for (const records of RECORD_SETS) {
      const isOffline = records.includes(members.get(host)!) && !leadsTo(answering, records);
      const { warnings } = await lookUp(first, host, records);
      expect(warnings, `${host.name} ${fate}: ${records}`).toHaveLength(isOffline ? 1 : 0);
    }
    if (fate === 'leaves') commandOk(mesh, host, { command: 'leave' });
    if (fate.includes('removed'))
      commandOk(mesh, first, { command: 'removeHost', host: host.id, force: true });
    if (fate !== 'dies') members.delete(host);
    runFor(mesh, 5_000);
    const { former } = testVisitVantage(stateOf(first));
    for (const records of RECORD_SETS) {
      const isAbandoned = records.length > 0 && !leadsTo(members, records);
      expect(staleRecordsFault(records, former) !== null, `${host.name} ${fate}: ${records}`).toBe(
        isAbandoned,
      );
    }
  }
});

it('a failed look-up gives a warning, but no reason to ask', async () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), SHOP);
  expect(await lookUp(hostOf(mesh, 1), hostOf(mesh, 2), null)).toEqual({
    offline: [],
    warnings: [expect.stringContaining('DNS did not answer for shop.test')],
  });
});

it.each([1, 2])('the domains are tried again soon after h%i has left', (leaving) => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), SHOP);
  runFor(mesh, 45_000);
  const result = [{ name: 'shop.test', fault: 'gone', isLasting: true }];
  mesh.world.outside.acts['visit'] = () => ({ ok: true, result });
  commandOk(mesh, hostOf(mesh, leaving), { command: 'leave' });
  runFor(mesh, 45_000);
  expect(domainUnreachableFault(stateOf(hostOf(mesh, 3 - leaving)), 'shop.test')).toBe('gone');
});

it('only the last live operator is warned that it leaves workers behind', () => {
  const mesh = readyMesh(3, { workers: ['h3'] });
  const counts = () => [1, 3].map((index) => onlyWorkersWarnings(stateOf(hostOf(mesh, index))).length);
  expect(counts()).toEqual([0, 0]);
  cutPower(hostOf(mesh, 2));
  runFor(mesh, 60_000);
  expect(counts()).toEqual([1, 0]);
});
