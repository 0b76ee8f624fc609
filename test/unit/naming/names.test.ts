/** Names and their answers, one row each. */
import { describe, expect, test } from 'vitest';
import { localSubnets } from '../../../agent/drivers/dns/local.ts';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import { explainDns } from '../../../protocol/network/dns/explain.ts';
import { applyDelta, createMeshZone, setLocalSubnets } from '../../../protocol/network/dns/zone.ts';
import type { ZoneTask } from '../../../protocol/network/dns/zone-view.ts';
import { BLOG, brief, DOMAIN, HERE, hosts, mesh, NEIGHBOUR, SHOP, STRANGER, service, task } from './mesh.ts';

const zone = mesh();
const NODATA = 'NOERROR SOA';
const NXDOMAIN = 'NXDOMAIN SOA';

const rows: [name: string, type: string, client: string, want: string][] = [
  // services: the container's address on the client's own host, else the host's address; no suspect or masked
  // task
  ['web.shop', 'A', HERE, 'NOERROR 10.0.0.2 172.17.0.2'],
  ['web.shop', 'A', NEIGHBOUR, 'NOERROR 10.0.0.1 10.0.0.2'],
  ['web.shop', 'A', STRANGER, 'NOERROR 10.0.0.1 10.0.0.2'],
  ['WEB.Shop', 'A', HERE, 'NOERROR 10.0.0.2 172.17.0.2'],
  ['shop_web', 'A', HERE, 'NOERROR 10.0.0.2 172.17.0.2'],
  ['web', 'A', HERE, 'NOERROR 10.0.0.2 172.17.0.2'],
  ['tasks.web', 'A', HERE, 'NOERROR 10.0.0.2 172.17.0.2'],
  ['tasks.web.shop', 'A', NEIGHBOUR, 'NOERROR 10.0.0.1 10.0.0.2'],
  // a suspect task that is the only one
  ['cron', 'A', HERE, 'NOERROR 10.0.0.2'],
  // single tasks
  ['1.web.shop', 'A', HERE, 'NOERROR 172.17.0.2'],
  ['1.web', 'A', NEIGHBOUR, 'NOERROR 10.0.0.1'],
  ['3.web.shop', 'A', HERE, 'NOERROR 10.0.0.9'],
  ['4.web.shop', 'A', HERE, NODATA],
  ['5.web.shop', 'A', HERE, NXDOMAIN],
  ['beta.probe', 'A', HERE, 'NOERROR 10.0.0.2'],
  ['alpha.probe', 'A', HERE, 'NOERROR 172.17.0.5'],
  // a bare name of two stacks
  ['db', 'A', HERE, NODATA],
  ['db', 'A', SHOP, 'NOERROR 10.0.0.2'],
  ['db', 'A', BLOG, 'NOERROR 172.17.0.4'],
  ['tasks.db', 'A', BLOG, 'NOERROR 172.17.0.4'],
  ['1.db', 'A', HERE, NODATA],
  ['db.blog', 'A', HERE, 'NOERROR 172.17.0.4'],
  // ports
  [
    '_http._tcp.web.shop',
    'SRV',
    HERE,
    'NOERROR 30002:2.web.shop.shoal.internal 80:1.web.shop.shoal.internal',
  ],
  [
    '_http._tcp.web',
    'SRV',
    NEIGHBOUR,
    'NOERROR 30001:1.web.shop.shoal.internal 30002:2.web.shop.shoal.internal',
  ],
  [
    '_80._tcp.shop_web',
    'SRV',
    STRANGER,
    'NOERROR 30001:1.web.shop.shoal.internal 30002:2.web.shop.shoal.internal',
  ],
  ['_53._udp.udp', 'SRV', HERE, 'NOERROR 5353:2.udp.shoal.internal'],
  ['_http._tcp.db', 'SRV', HERE, NODATA],
  ['_http._tcp.db', 'SRV', SHOP, 'NOERROR 30001:1.db.shop.shoal.internal'],
  ['_9000._tcp.api', 'SRV', HERE, 'NOERROR 9000:1.api.blog.shoal.internal'],
  ['_tcp.api', 'SRV', HERE, NODATA],
  ['_0._tcp.api', 'SRV', HERE, NXDOMAIN],
  ['_080._tcp.api', 'SRV', HERE, NXDOMAIN],
  ['_65536._tcp.api', 'SRV', HERE, NXDOMAIN],
  ['_http._udp.web', 'SRV', HERE, NXDOMAIN],
  ['_ftp._tcp.web', 'SRV', HERE, NXDOMAIN],
  ['_http._tcp.web', 'A', HERE, NODATA],
  // names that exist but have no such records
  ['web.shop', 'AAAA', HERE, NODATA],
  ['web.shop', 'DS', HERE, NODATA],
  ['web.shop', 'SRV', HERE, NODATA],
  ['shop', 'A', HERE, NODATA],
  ['tasks', 'A', HERE, NODATA],
  ['hosts', 'A', HERE, NODATA],
  ['_tcp.web.shop', 'A', HERE, NODATA],
  ['idle.shop', 'A', HERE, NODATA],
  ['_http._tcp.idle', 'SRV', HERE, NODATA],
  ['_tcp.idle', 'SRV', HERE, NODATA],
  // names that do not exist
  ['nope', 'A', HERE, NXDOMAIN],
  ['nope.shop', 'AAAA', HERE, NXDOMAIN],
  ['x.1.web.shop', 'A', HERE, NXDOMAIN],
  ['*', 'A', HERE, NXDOMAIN],
  ['www.example.com.web', 'A', HERE, NXDOMAIN],
  // reserved labels name no service
  ['hosts.shop', 'A', HERE, NXDOMAIN],
  ['shop_hosts', 'A', HERE, 'NOERROR 10.0.0.2'],
  ['42', 'A', HERE, NXDOMAIN],
  // hosts and the zone itself
  ['alpha.hosts', 'A', HERE, 'NOERROR 10.0.0.1'],
  ['beta.hosts', 'A', STRANGER, 'NOERROR 10.0.0.2'],
  ['gone.hosts', 'A', HERE, NODATA],
  ['alpha.hosts', 'TXT', HERE, 'NOERROR state=alive|disk=größer|zone=north'],
  ['gone.hosts', 'TXT', HERE, 'NOERROR state=down'],
  ['ns', 'A', HERE, 'NOERROR 10.0.0.1'],
  ['dns-version', 'TXT', HERE, 'NOERROR 1.0.0'],
];

test.each(rows)('%s %s from %s', (name, type, client, want) => {
  expect(brief(zone, `${name}.${DOMAIN}`, type, { client })).toBe(want);
});

const outside: [name: string, type: string, want: string][] = [
  [DOMAIN, 'NS', 'NOERROR ns.shoal.internal'],
  [DOMAIN, 'A', NODATA],
  ['internal', 'A', 'NOERROR'],
  ['localhost', 'A', 'NOERROR 127.0.0.1'],
  ['a.localhost', 'AAAA', 'NOERROR ::1'],
  ['2.0.0.10.in-addr.arpa', 'PTR', 'NOERROR beta.hosts.shoal.internal'],
  ['2.0.17.172.in-addr.arpa', 'PTR', 'NOERROR 1.web.shop.shoal.internal'],
  ['9.9.17.172.in-addr.arpa', 'PTR', 'NXDOMAIN'],
  ['17.172.in-addr.arpa', 'NS', 'NXDOMAIN'],
  ['web', 'A', 'NXDOMAIN'],
  ['other.internal', 'A', 'NXDOMAIN'],
  ['printer.local', 'A', 'NXDOMAIN'],
  ['x.onion', 'A', 'NXDOMAIN'],
  ['use-application-dns.net', 'A', 'NXDOMAIN'],
  ['notshoal.internal', 'A', 'NXDOMAIN'],
];

test.each(outside)('outside the zone: %s %s', (name, type, want) => {
  expect(brief(zone, name, type)).toBe(want);
});

describe('names without a domain, as containers ask for them', () => {
  test.each([
    ['web', 'A', 'NOERROR 10.0.0.2 172.17.0.2'],
    ['web', 'AAAA', 'NOERROR'],
    // the client's own stack first
    ['db', 'A', 'NOERROR 10.0.0.2'],
    // a stack
    ['blog', 'A', 'NOERROR'],
  ])('%s %s, plain', (name, type, want) => {
    expect(brief(zone, name, type, { client: SHOP })).toBe(want);
    for (const client of [HERE, NEIGHBOUR, STRANGER])
      expect(brief(zone, name, type, { client })).toBe('NXDOMAIN');
  });
  test('do not resolve for a container outside of several stacks that have the name', () => {
    expect(brief(zone, 'db', 'A', { client: '172.17.0.99' })).toBe('NOERROR');
  });
  test('are left to another agent while this one has no data yet', () => {
    const empty = createMeshZone(DOMAIN, 'h1', ['172.17.0.0/16']);
    const said = ['web', 'web.shop', 'www.example.com'].map((name) =>
      brief(empty, name, 'A', { client: SHOP }),
    );
    expect(said).toEqual(['SERVFAIL', 'SERVFAIL', 'REFUSED']);
  });
  test.each([
    ['2.web.shop', 'A', 'NOERROR 10.0.0.2'],
    ['_http._tcp.web', 'SRV', 'NOERROR 30002:2.web.shop.shoal.internal 80:1.web.shop.shoal.internal'],
    ['_http._tcp.idle.shop', 'SRV', 'NOERROR'],
    ['web.shop', 'AAAA', 'NOERROR'],
    // a missing task, which must not be looked up outside the mesh
    ['5.web.shop', 'A', 'NXDOMAIN'],
    // names outside the mesh, even below one of its names
    ['www.example.com', 'A', 'REFUSED'],
    ['www.web.shop', 'A', 'REFUSED'],
    ['_tcp.web.shop', 'A', 'REFUSED'],
  ])('%s %s', (name, type, want) => {
    expect(brief(zone, name, type, { client: SHOP })).toBe(want);
    for (const client of [HERE, NEIGHBOUR, STRANGER])
      expect(brief(zone, name, type, { client })).toBe('REFUSED');
  });
});

describe('before the first data (rule N7)', () => {
  const empty = createMeshZone(DOMAIN, 'h1', ['127.0.0.0/8']);
  test.each([`web.${DOMAIN}`, DOMAIN, '2.0.0.10.in-addr.arpa'])('%s gets SERVFAIL', (name) => {
    expect(brief(empty, name, 'A')).toBe('SERVFAIL');
  });
});

describe('a change of the zone', () => {
  test('takes effect at once when a task dies, returns or is removed', () => {
    const changing = mesh();
    const web = () => brief(changing, `web.${DOMAIN}`, 'A');
    const update = (tasks: ReturnType<typeof task>[] | null) =>
      applyDelta(changing, { serial: 8, services: [['01', tasks && service('01', 'web', 'shop', tasks)]] });
    update([task('2', hosts[1]!)]);
    expect(web()).toBe('NOERROR 10.0.0.2');
    update([]);
    expect(web()).toBe(NODATA);
    update(null);
    expect(web()).toBe(NXDOMAIN);
  });

  test('removes all endpoints of a masked host (rule V4)', () => {
    const changing = mesh();
    expect(brief(changing, `web.${DOMAIN}`, 'A')).toContain('10.0.0.2');
    const masked = hosts.map((host) => ({ ...host, alive: host.id === 'h1' }));
    applyDelta(changing, { serial: 8, services: [], hosts: masked });
    expect(brief(changing, `web.${DOMAIN}`, 'A')).toBe('NOERROR 172.17.0.2');
    expect(brief(changing, `db.shop.${DOMAIN}`, 'A')).toBe(NODATA);
  });

  test('removes the old names of a service that moves to another stack', () => {
    const changing = mesh();
    applyDelta(changing, {
      serial: 8,
      services: [['03', service('03', 'db', 'store', [task('1', hosts[1]!)])]],
    });
    expect(brief(changing, `db.shop.${DOMAIN}`, 'A')).toBe(NXDOMAIN);
    expect(brief(changing, `db.store.${DOMAIN}`, 'A')).toBe('NOERROR 10.0.0.2');
  });

  test('skips services with impossible names', () => {
    const changing = mesh();
    const long = 'x'.repeat(64);
    applyDelta(changing, {
      serial: 8,
      services: [['99', service('99', long, 'shop', [task('1', hosts[1]!)])]],
    });
    applyDelta(changing, { serial: 9, services: [['99', null]] });
    expect(brief(changing, `web.${DOMAIN}`, 'A')).toMatch(/^NOERROR/);
  });
});

describe('stacks with a common network', () => {
  const shared = mesh();
  const at = (address: string) => [task('1', hosts[0]!, { containerAddress: address, flat: true })];
  const put = (id: string, name: string, stack: string, networks: string[], address: string) =>
    applyDelta(shared, {
      serial: 8,
      services: [[id, { ...service(id, name, stack, at(address)), networks }]],
      flat: ['10.208.1.0', '10.208.2.0'].map((address) => ipBlockOf(address)!),
    });
  put('21', 'cache', 'one', ['one_default'], '10.208.1.1');
  put('22', 'cache', 'two', ['two_default', 'plaza'], '10.208.1.2');
  put('23', 'front', 'three', ['three_default', 'plaza'], '10.208.1.3');
  put('24', 'other', 'four', ['four_default'], '10.208.1.4');
  put('25', 'node.master', 'four', ['four_default'], '10.208.1.5');

  test.each([
    // only one of two stacks with this name can be reached
    ['10.208.1.3', 'cache', 'NOERROR 10.208.1.2'],
    ['10.208.1.1', 'cache', 'NOERROR 10.208.1.1'],
    ['10.208.1.4', 'cache', NODATA],
    // the host itself is on all networks
    [HERE, 'cache', NODATA],
    [HERE, 'cache.one', 'NOERROR 10.208.1.1'],
    // the name of a service may have dots
    ['10.208.1.4', 'node.master', 'NOERROR 10.208.1.5'],
    [HERE, 'node.master.four', 'NOERROR 10.208.1.5'],
  ])('%s asks for %s', (client, name, want) => {
    expect(brief(shared, `${name}.${DOMAIN}`, 'A', { client })).toBe(want);
  });

  test('an address has a name only for clients that can reach it', () => {
    const reverse = (client: string) => brief(shared, '2.1.208.10.in-addr.arpa', 'PTR', { client });
    expect(reverse('10.208.1.3')).toBe('NOERROR 1.cache.two.shoal.internal');
    expect(reverse('10.208.1.4')).toBe('NXDOMAIN');
  });
});

describe('explain', () => {
  test('takes short and full names, and can answer for any client', () => {
    const here = explainDns(zone, 'web', 'a', HERE);
    expect(here).toEqual({
      name: 'web.shoal.internal',
      type: 'A',
      status: 'NOERROR',
      answers: [
        { name: 'web.shoal.internal', type: 'A', ttl: 1, data: '172.17.0.2' },
        { name: 'web.shoal.internal', type: 'A', ttl: 1, data: '10.0.0.2' },
      ],
    });
    expect(
      explainDns(zone, 'Web.Shop.shoal.internal', 'A', STRANGER).answers.map(({ data }) => data),
    ).toEqual(['10.0.0.1', '10.0.0.2']);
    expect(explainDns(zone, 'nope', 'A', HERE).status).toBe('NXDOMAIN');
    expect(explainDns(createMeshZone(DOMAIN, 'h1'), 'web', 'A', HERE).status).toBe('SERVFAIL');
    expect(explainDns(zone, DOMAIN, 'ANY', HERE).answers.map(({ type }) => type)).toEqual(['NS', 'SOA']);
  });
});

test('a wrong domain is refused with a clear error', () => {
  expect(() => createMeshZone('a..b', 'h1')).toThrow(/"a\.\.b" is not a domain name/);
});

describe('on the overlay network a name leads to the container itself, at its own port', () => {
  const flat = mesh();
  const here = task('1', hosts[0]!, { containerAddress: '10.208.1.2', flat: true });
  const there = task('2', hosts[1]!, { containerAddress: '10.208.2.2', flat: true });
  applyDelta(flat, {
    serial: 8,
    services: [['20', service('20', 'app', 'shop', [here, there])]],
    flat: ['10.208.1.0', '10.208.2.0'].map((address) => ipBlockOf(address)!),
  });
  const CONTAINER = '10.208.2.9';
  const containers = 'NOERROR 10.208.1.2 10.208.2.2';
  const published = 'NOERROR 10.0.0.1 10.0.0.2';

  test.each([
    ['app.shop', 'A', CONTAINER, containers],
    ['app.shop', 'A', HERE, containers],
    ['app.shop', 'A', '10.0.0.1', containers],
    // a client on Docker's default network, which reaches no other network
    ['app.shop', 'A', SHOP, published],
    ['app.shop', 'A', NEIGHBOUR, published],
    ['app.shop', 'A', STRANGER, published],
    // a client in the same range, but in no block of the mesh
    ['app.shop', 'A', '10.209.1.2', published],
    // a task that is not on the overlay network yet, so only its own host reaches it
    ['web.shop', 'A', '10.0.0.1', 'NOERROR 10.0.0.2 172.17.0.2'],
    ['web.shop', 'A', CONTAINER, published],
    ['_http._tcp.app', 'SRV', CONTAINER, 'NOERROR 80:1.app.shop.shoal.internal 80:2.app.shop.shoal.internal'],
    ['2.2.208.10.in-addr.arpa', 'PTR', CONTAINER, 'NOERROR 2.app.shop.shoal.internal'],
    ['2.2.208.10.in-addr.arpa', 'PTR', STRANGER, 'NXDOMAIN'],
  ])('%s %s for %s', (name, type, client, want) => {
    const full = name.endsWith('.arpa') ? name : `${name}.${DOMAIN}`;
    expect(brief(flat, full, type, { client })).toBe(want);
  });

  test('for the host itself, whichever of its addresses it asks', () => {
    const bridges = { docker0: ['172.17.0.1', '172.17.0.1/16'], shoal0: ['10.208.1.1', '10.208.1.1/24'] };
    const devices = {
      lo: ['169.254.20.10', '169.254.20.10/32'],
      ...bridges,
      eth1: ['10.7.0.1', '10.7.0.1/16'],
    };
    const list = Object.entries(devices).map(([name, [address = '', cidr = '']]) => [
      name,
      [{ address, cidr, family: 'IPv4' as const, netmask: '', mac: '', internal: false }],
    ]);
    setLocalSubnets(flat, localSubnets(Object.fromEntries(list)));
    const told = (client: string) =>
      ['app', 'web'].map((name) => brief(flat, `${name}.shop.${DOMAIN}`, 'A', { client }));
    for (const client of ['169.254.20.10', '172.17.0.1', '10.208.1.1', '10.7.0.1'])
      expect([client, ...told(client)]).toEqual([client, ...told(HERE)]);
    expect(told('172.17.0.9')).toEqual([published, 'NOERROR 10.0.0.2 172.17.0.2']);
    expect(told('10.7.0.9')).toEqual(told(STRANGER));
  });

  test('unless that cannot be reached: then to its published port, or nowhere', () => {
    const lost = { ...there, lost: true } as const;
    const blocked = { ...lost, ports: lost.ports.map((port) => ({ ...port, published: 0 })) };
    const answer = (serial: number, other: ZoneTask): string => {
      applyDelta(flat, { serial, services: [['20', service('20', 'app', 'shop', [here, other])]] });
      return brief(flat, `app.shop.${DOMAIN}`, 'A', { client: CONTAINER });
    };
    expect(answer(9, lost)).toBe('NOERROR 10.0.0.2 10.208.1.2');
    expect(answer(10, blocked)).toBe('NOERROR 10.208.1.2');
  });

  test("with encryption, never to another host's published port (rule X3)", () => {
    const answers = (serial: number, overlayOnly: 'ingress' | 'direct'): string[] => {
      applyDelta(flat, {
        serial,
        services: [['20', service('20', 'app', 'shop', [{ ...there, overlayOnly }])]],
      });
      return [CONTAINER, '172.17.0.9', STRANGER].map((client) =>
        brief(flat, `app.shop.${DOMAIN}`, 'A', { client }),
      );
    };
    const [direct, published] = [`NOERROR ${there.containerAddress}`, 'NOERROR 10.0.0.2'];
    expect(answers(11, 'ingress')).toEqual([direct, 'NOERROR 10.0.0.1', published]);
    expect(answers(12, 'direct')).toEqual([direct, expect.not.stringContaining('10.'), published]);
  });
});
