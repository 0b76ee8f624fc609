/**
 * Short names of containers are completed by the host's search domains, against a resolver on loopback
 * (rule N10).
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type Decoded, decode, encode } from 'dns-packet';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { createDnsResponder, createExternalDns, type ExternalDns } from '../../agent/drivers/dns/respond.ts';
import { searchDomainsIn } from '../../agent/drivers/dns/upstreams.ts';
import { applyDelta, type MeshZone } from '../../protocol/network/dns/zone.ts';
import { DOMAIN, HERE, mesh, question, SHOP, services } from '../unit/naming/mesh.ts';

const KNOWN: Record<string, string> = {
  'nas.office.example': '192.0.2.1',
  'nas.corp.internal': '192.0.2.2',
  'wiki.corp.internal': '192.0.2.3',
  'git.lab.office.example': '192.0.2.4',
  'web.office.example': '192.0.2.5',
  router: '192.0.2.6',
};
const asked: string[] = [];

/** Reaches each address by an alias, and never answers for `silent`. */
const resolver = createSocket('udp4', (packet, from) => {
  const { id, questions } = decode(packet);
  const { name, type } = questions[0]!;
  asked.push(name);
  if (name.startsWith('silent')) return;
  const data = KNOWN[name.toLowerCase()];
  const alias = { name, type: 'CNAME', ttl: 30, data: 'real.example' };
  const address = { name: alias.data, type, ttl: 60, data };
  const answers = data && type === 'A' ? [alias, address] : [];
  const rcode = name.startsWith('broken') ? 2 : data ? 0 : 3;
  const reply = encode({ type: 'response', id, flags: 0x8180 | rcode, questions, answers });
  resolver.send(reply, from.port, from.address);
});

let zone: MeshZone;
let outside: ExternalDns;

beforeAll(() => once(resolver.bind(0, '127.0.0.1'), 'listening'));
afterAll(() => void resolver.close());
beforeEach(() => {
  asked.length = 0;
  zone = mesh();
  const searchDomains = ['office.example', DOMAIN, 'corp.internal'];
  outside = createExternalDns(() => ({ upstreams: [resolver.address()], searchDomains }));
});

const replyTo = (name: string, type = 'A', client = SHOP): Promise<Decoded> =>
  new Promise((replied) =>
    createDnsResponder(zone, outside)(question(name, type, { edns: {} }), 'udp', client, (reply) => {
      replied(decode(Buffer.from(reply)));
      return false;
    }),
  );

test.each([
  ['nas', 'nas.office.example'],
  ['Wiki', 'wiki.corp.internal'],
  ['git.lab', 'git.lab.office.example'],
])('%s is an alias of %s, the first name that exists', async (name, full) => {
  expect(await replyTo(name)).toMatchObject({
    rcode: 'NOERROR',
    questions: [{ name }],
    answers: [
      { name, type: 'CNAME', data: full },
      { name: full, type: 'A', ttl: 30, data: KNOWN[full] },
    ],
    additionals: [{ type: 'OPT' }],
  });
  expect(await replyTo(name, 'AAAA')).toMatchObject({ rcode: 'NOERROR', answers: [] });
});

test.each(['nas.corp.internal', 'router'])('a resolver on loopback is asked for %s', async (name) => {
  expect((await replyTo(name)).answers.at(-1)).toMatchObject({ data: KNOWN[name] });
});

test("the host's own programs get no search, and no question goes back to a resolver on their host", async () => {
  for (const name of ['nas', 'nas.corp.internal'])
    expect((await replyTo(name, 'A', HERE)).rcode).toBe('REFUSED');
  expect(asked).toEqual([]);
});

test("no name of the mesh and none of the mesh's domain is sent out", async () => {
  const names = [
    'web',
    'idle',
    'db',
    'shop',
    'web.shop',
    '9.web.shop',
    `nas.shop.${DOMAIN}`,
    `nas.${DOMAIN}`,
  ];
  for (const name of names) await replyTo(name);
  expect(asked).toEqual([]);
  await replyTo('gone');
  expect(asked.toSorted()).toEqual(['gone', 'gone.corp.internal', 'gone.office.example']);
});

test.each([
  ['gone.shop', 'A'],
  ['gone.local', 'A'],
  ['2.0.0.127.list.example', 'A'],
  ['nas', 'MX'],
])('%s %s is asked only as it stands', async (name, type) => {
  await replyTo(name, type);
  expect(asked).toEqual([name]);
});

test('without a resolver of the site, only names in a public search domain are asked', async () => {
  outside.site = createExternalDns(() => ({ upstreams: [], searchDomains: [] })).site;
  expect((await replyTo('nas')).answers).toHaveLength(2);
  expect(asked).toEqual(['nas.office.example']);
});

test.each(['gone', 'broken', 'silent'])(
  'the name %s is unknown, so that no program asks again',
  async (name) => {
    expect((await replyTo(name)).rcode).toBe('NXDOMAIN');
  },
);

test("a service's own search domains replace those of the host", async () => {
  applyDelta(zone, { serial: 8, services: [['01', { ...services[0]!, hasOwnSearch: true }]] });
  expect((await replyTo('nas')).rcode).toBe('NXDOMAIN');
  expect(asked).toEqual(['nas']);
});

test.each([
  ['search A.example. b.example # c.example\n', ['a.example', 'b.example']],
  ['search a.example\ndomain b.example\n# search c.example', ['b.example']],
  ['search .\nnameserver 192.0.2.53\n', []],
  ['', []],
])('resolv.conf %j has the search domains %j', (text, domains) => {
  expect(searchDomainsIn(text)).toEqual(domains);
});
