/**
 * Which task or service a name that Docker would give stands for (rule N28). Plain Docker is the oracle in
 * the long topic `network`.
 */
import { expect, test } from 'vitest';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import { claimedHostname, dockerDnsNames } from '../../../protocol/network/dns/task-names.ts';
import { applyDelta } from '../../../protocol/network/dns/zone.ts';
import type { ZoneService } from '../../../protocol/network/dns/zone-view.ts';
import { brief, DOMAIN, HERE, hosts, mesh, STRANGER, service, task } from './mesh.ts';

const at = (number: number): string => `10.208.1.${number}`;

function named(number: number, stack: string, name: string, hostname?: string): ZoneService {
  const names = dockerDnsNames({ stack, name }, '1', `${number}f`.repeat(32), hostname);
  const tasks = [task('1', hosts[0]!, { containerAddress: at(number), flat: true, names })];
  return { ...service(`n${number}`, name, stack, tasks), networks: [stack] };
}

const SERVICES: ZoneService[] = [
  { ...named(1, 'one', 'front', 'git.example.com'), aliases: ['site'], clients: [[at(99), '2']] },
  named(2, 'one', 'pg', 'Store'),
  named(3, 'one', 'a', 'front'),
  named(4, 'one', 'b', 'site'),
  named(5, 'one', 'c', 'one'),
  named(6, 'two', 'store', 'box'),
  named(7, 'three', 'd', 'box'),
  { ...named(8, 'four', 'e'), networks: ['two', 'three'] },
  { ...named(9, 'try', 'f', 'copy'), networks: ['one'], isClone: true },
];

function namedZone() {
  const zone = mesh();
  applyDelta(zone, { serial: 8, services: SERVICES.map((one) => [one.id, one]), flat: [ipBlockOf(at(0))!] });
  return zone;
}

test.each([
  ["Compose's name", at(1), 'one-pg-1', `NOERROR ${at(2)}`],
  ['the short id', at(1), '2f2f2f2f2f2f', `NOERROR ${at(2)}`],
  ['a hostname, before a service on other networks', at(1), 'store', `NOERROR ${at(2)}`],
  ['a service, before a hostname', at(2), 'front', `NOERROR ${at(1)}`],
  ['an alias, before a hostname', at(2), 'site', `NOERROR ${at(1)}`],
  ['a hostname that is also a stack', at(1), 'one', `NOERROR ${at(5)}`],
  ['a hostname with a dot', at(2), 'git.example.com', 'REFUSED'],
  ['a task on other networks', at(1), 'box', 'NXDOMAIN'],
  ['a hostname of two other stacks', at(8), 'box', 'NOERROR'],
  ["a clone's hostname", at(1), 'copy', 'NXDOMAIN'],
  ['the own name of a task that is starting', at(99), 'one-front-2', `NOERROR ${at(99)}`],
  ['the host asks', HERE, `one-pg-1.${DOMAIN}`, `NOERROR ${at(2)}`],
  ['a stranger asks', STRANGER, `one-pg-1.${DOMAIN}`, 'NXDOMAIN SOA'],
])('%s', (_, client, name, want) => {
  expect(brief(namedZone(), name, 'A', { client })).toBe(want);
});

test('the names end with their container', () => {
  const zone = namedZone();
  applyDelta(zone, { serial: 9, services: [['n2', { ...SERVICES[1]!, tasks: [] }]] });
  expect(brief(zone, 'one-pg-1', 'A', { client: at(1) })).toBe('NXDOMAIN');
  applyDelta(zone, { serial: 10, services: SERVICES.map(({ id }) => [id, null]) });
  expect(zone.taskNames.size).toBe(0);
});

test("a hostname is a further name unless it is the container's short id", () => {
  const id = 'db'.repeat(32);
  expect(claimedHostname(id, 'db')).toBe('db');
  expect(claimedHostname(id, id.slice(0, 12))).toBeUndefined();
});

test('no other stack answers for a hostname while its service is down', () => {
  const zone = namedZone();
  const stopped = { ...SERVICES[1]!, hostname: 'store', tasks: [] };
  const neighbour = { ...named(10, 'five', 'g', 'store'), networks: ['one'] };
  const twin = named(11, 'one', 'h', 'store');
  const answers = [stopped, neighbour, twin].map((one) => {
    applyDelta(zone, { serial: 9, services: [[one.id, one]] });
    return brief(zone, 'store', 'A', { client: at(1) });
  });
  expect(answers).toEqual(['NOERROR', 'NOERROR', `NOERROR ${at(11)}`]);
  applyDelta(zone, { serial: 10, services: [twin, neighbour, ...SERVICES].map(({ id }) => [id, null]) });
  expect(zone.taskNames.size).toBe(0);
});
