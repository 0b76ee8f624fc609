/**
 * Names outside the mesh: what upstreams are asked, which answers are believed, and which names are never
 * sent out.
 */
import { decode } from 'dns-packet';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { createDnsForwarder, type DnsForwarder } from '../../agent/drivers/dns/forward.ts';
import { frameDnsMessage } from '../../agent/drivers/dns/framing.ts';
import { createDnsResponder, type ExternalDns } from '../../agent/drivers/dns/respond.ts';
import { type Dns, startDns } from '../../agent/drivers/dns/server.ts';
import { chooseUpstreams, isPrivateResolver } from '../../agent/drivers/dns/upstreams.ts';
import { applyDelta, createMeshZone } from '../../protocol/network/dns/zone.ts';
import { type Ask, DOMAIN, hosts, mesh, question, send, services } from '../unit/naming/mesh.ts';
import { askTcp, askUdp, startUpstream, type Upstream } from './client.ts';

const at = ({ port }: { port: number }) => ({ address: '127.0.0.1', port });

describe('through the server', () => {
  let upstream: Upstream;
  let dns: Dns;
  let port: number;
  beforeAll(async () => {
    upstream = await startUpstream();
    dns = await startDns({
      listen: [{ address: '127.0.0.1', port: 0 }],
      domain: DOMAIN,
      self: 'h1',
      localSubnets: ['127.0.0.0/8'],
      upstreams: [at(upstream)],
    });
    port = dns.bound[0]!.port;
    dns.update({ serial: 1, services: services.map((one) => [one.id, one]), hosts });
  });
  afterAll(async () => {
    await dns?.close();
    upstream?.close();
  });
  beforeEach(() => upstream.asked.splice(0));

  test('an answer is passed on with the id and letter case of the client', async () => {
    const reply = await askUdp(port, question('oK.eXample.com', 'A'));
    expect(reply).toMatchObject({
      id: 4711,
      rcode: 'NOERROR',
      flag_ra: true,
      answers: [{ data: '192.0.2.1' }],
    });
    expect(reply.questions[0]!.name).toBe('oK.eXample.com');
  });

  test('replies with another id or to another question are ignored', async () => {
    expect((await askUdp(port, question('lying.example.com', 'A'))).answers).toMatchObject([
      { data: '192.0.2.1' },
    ]);
  });

  test('a truncated answer is fetched over TCP, and clients that cannot take it whole get what fits', async () => {
    const small = await askUdp(port, question('long.example.com', 'A'));
    expect(small.flag_tc).toBe(true);
    expect(small.answers).toHaveLength(14);
    expect(upstream.asked).toEqual(['udp long.example.com', 'tcp long.example.com']);
    const wide = await askUdp(port, question('long.example.com', 'A', { edns: {} }));
    expect(wide).toMatchObject({ flag_tc: false });
    expect(wide.answers).toHaveLength(30);
    const [overTcp] = await askTcp(port, [frameDnsMessage(question('long.example.com', 'A'))], 1);
    expect(overTcp!.answers).toHaveLength(30);
  });

  test('an answer that was cut off on the way is fetched over TCP', async () => {
    const reply = await askUdp(port, question('cut.example.com', 'A'));
    expect(reply.answers).toMatchObject([{ data: '192.0.2.1' }]);
    expect(upstream.asked).toEqual(['udp cut.example.com', 'tcp cut.example.com']);
  });

  test('the refusal of the only upstream is passed on', async () => {
    expect((await askUdp(port, question('refused.example.com', 'A'))).rcode).toBe('REFUSED');
    expect(upstream.asked).toHaveLength(1);
  });

  test('a silent upstream ends in SERVFAIL, and our own names are answered meanwhile', async () => {
    let isOver = false;
    const outside = askUdp(port, question('silent.example.com', 'A')).finally(() => {
      isOver = true;
    });
    expect((await askUdp(port, question(`web.${DOMAIN}`, 'A'))).rcode).toBe('NOERROR');
    expect(isOver).toBe(false);
    expect((await outside).rcode).toBe('SERVFAIL');
  });

  test('private names are never sent to a resolver that may be public', async () => {
    const names = [
      'foo',
      'other.internal',
      `nope.${DOMAIN}`,
      'localhost',
      'a.localhost',
      'x.invalid',
      'x.test',
      'x.onion',
      'x.local',
      '1.2.168.192.in-addr.arpa',
      '1.0.0.127.in-addr.arpa',
      '1.0.20.172.in-addr.arpa',
      'use-application-dns.net',
      'd.f.ip6.arpa',
      'x.home.arpa',
    ];
    for (const name of names)
      for (const type of ['A', 'AAAA', 'PTR']) await askUdp(port, question(name, type));
    expect(upstream.asked).toEqual([]);
    await askUdp(port, question('8.8.8.8.in-addr.arpa', 'PTR'));
    expect(upstream.asked).toHaveLength(1);
  });
});

describe('the forwarder', () => {
  let open: Upstream[] = [];
  afterEach(() => {
    for (const one of open) one.close();
    open = [];
  });
  const upstream = async () => {
    const one = await startUpstream();
    open.push(one);
    return one;
  };

  /** Makes what the server passes on: a prepared refusal of the question. */
  const refusal = (name: string, type = 'A', ask: Ask = {}) =>
    send(mesh(), question(name, type, ask), ask).bytes;
  const told = async (forwarder: DnsForwarder, name: string, type?: string, ask?: Ask, client = 'a') =>
    decode(Buffer.from(await forwarder.forward(refusal(name, type, ask), client, 512)));

  test('after a refusing or closed upstream, the next one is asked', async () => {
    const closed = await startUpstream();
    closed.close();
    const good = await upstream();
    const forwarder = createDnsForwarder(() => [at(closed), at(good)]);
    expect((await told(forwarder, 'ok.example.com')).answers).toHaveLength(1);
  });

  test('a dead upstream delays only one name, and is first again once it answers', async () => {
    const [first, second] = [await upstream(), await upstream()];
    let nowMs = 0;
    let names = 0;
    const forwarder = createDnsForwarder(
      () => [at(first), at(second)],
      () => nowMs,
    );
    const askNew = async () =>
      expect((await told(forwarder, `n${names++}.example.com`)).answers).toHaveLength(1);
    first.isDead = true;
    await askNew();
    const asked = first.asked.length;
    for (let i = 0; i < 5; i++) await askNew();
    expect(first.asked.length, 'names that the dead one was asked first').toBe(asked);
    first.isDead = false;
    await vi.waitFor(
      async () => {
        nowMs += 3_000;
        await askNew();
        expect(first.asked.at(-1)).toBe(`udp n${names - 1}.example.com`);
      },
      { timeout: 20_000 },
    );
  });

  test('an upstream that is silent about one name only stays first', async () => {
    const [first, second] = [await upstream(), await upstream()];
    const forwarder = createDnsForwarder(() => [at(first), at(second)]);
    await told(forwarder, 'silent.example.com');
    await told(forwarder, 'ok.example.com');
    expect(second.asked).not.toContain('udp ok.example.com');
  });

  test('after an upstream that cannot send a whole answer, the next one is asked', async () => {
    const short = await startUpstream({ hasTcp: false });
    open.push(short);
    const good = await upstream();
    const forwarder = createDnsForwarder(() => [at(short), at(good)]);
    await told(forwarder, 'long.example.com');
    expect(good.asked).toEqual(['udp long.example.com', 'tcp long.example.com']);
  });

  test('answers from another network are forgotten', async () => {
    const [first, second] = [await upstream(), await upstream()];
    let current = first;
    const forwarder = createDnsForwarder(() => [at(current)]);
    await told(forwarder, 'none.example.com');
    current = second;
    await told(forwarder, 'none.example.com');
    expect(second.asked).toHaveLength(1);
  });

  test('one client cannot use more than its share of questions, and others can still ask', async () => {
    const silent = await startUpstream();
    const good = await upstream();
    let current: Upstream = silent;
    const forwarder = createDnsForwarder(() => [at(current)]);
    const many = Array.from({ length: 128 }, () => told(forwarder, 'silent.example.com'));
    current = good;
    expect((await told(forwarder, 'ok.example.com')).rcode).toBe('SERVFAIL');
    expect((await told(forwarder, 'ok.example.com', 'A', {}, 'b')).rcode).toBe('NOERROR');
    // A closed port refuses the second attempt at once.
    silent.close();
    expect(new Set((await Promise.all(many)).map(({ rcode }) => rcode))).toEqual(new Set(['SERVFAIL']));
    expect((await told(forwarder, 'other.example.com')).rcode).toBe('NOERROR');
  });

  test('the same question of many clients, in any letter case, is asked once', async () => {
    const one = await upstream();
    const forwarder = createDnsForwarder(() => [at(one)]);
    const names = Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? 'ok.example.com' : 'OK.Example.com'));
    const replies = await Promise.all(names.map((name) => told(forwarder, name)));
    expect(one.asked).toHaveLength(1);
    expect(replies.map(({ questions }) => questions[0]?.name)).toEqual(names);
    expect(replies.every(({ answers }) => answers.length === 1)).toBe(true);
  });

  describe('remembers', () => {
    let one: Upstream;
    let forwarder: DnsForwarder;
    let nowMs: number;
    beforeEach(async () => {
      one = await upstream();
      nowMs = 0;
      forwarder = createDnsForwarder(
        () => [at(one)],
        () => nowMs,
      );
    });
    const ttl = async (name: string) => (await told(forwarder, name)).answers.map((record) => record.ttl);

    test('answers as long as they are valid, with the time that is left', async () => {
      expect(await ttl('ok.example.com')).toEqual([60]);
      nowMs = 10_900;
      expect(await ttl('oK.example.com')).toEqual([50]);
      expect(one.asked).toHaveLength(1);
      nowMs = 60_000;
      expect(await ttl('ok.example.com')).toEqual([60]);
      expect(one.asked).toHaveLength(2);
    });

    test('a missing name, for the time that its zone allows', async () => {
      for (const at of [0, 4_900, 5_000]) {
        nowMs = at;
        expect((await told(forwarder, 'none.example.com')).rcode).toBe('NXDOMAIN');
      }
      expect(one.asked).toHaveLength(2);
    });

    test('no answers with a time to live of zero, and no refusals', async () => {
      expect(await ttl('zero.example.com')).toEqual([0]);
      expect(await ttl('zero.example.com')).toEqual([0]);
      await told(forwarder, 'refused.example.com');
      await told(forwarder, 'refused.example.com');
      expect(one.asked).toHaveLength(4);
    });

    test('each type separately, with and without signatures', async () => {
      // 65 and 97 are the codes of the letters A and a.
      for (const type of ['UNKNOWN_65', 'UNKNOWN_97']) await told(forwarder, 'ok.example.com', type);
      const signed = { edns: { flags: 0x8000 } };
      expect((await told(forwarder, 'ok.example.com', 'UNKNOWN_65', signed)).additionals).toHaveLength(1);
      expect(one.asked).toHaveLength(3);
    });

    test('old answers for 30 s while no upstream answers, and then gives the reason', async () => {
      await told(forwarder, 'ok.example.com');
      one.close();
      nowMs = 89_000;
      expect(await ttl('ok.example.com')).toEqual([1]);
      nowMs = 90_000;
      const edns = { edns: {} };
      const failure = await told(forwarder, 'ok.example.com', 'A', edns);
      expect(failure.rcode).toBe('SERVFAIL');
      const reason = { code: 15, data: Buffer.of(0, 22) };
      expect(failure.additionals[0]?.options).toMatchObject([reason]);
    });
  });

  test('an upstream without EDNS is asked again without it', async () => {
    const one = await upstream();
    const forwarder = createDnsForwarder(() => [at(one)]);
    expect((await told(forwarder, 'old.example.com', 'A', { edns: {} })).answers).toHaveLength(1);
    expect(one.asked).toHaveLength(2);
  });

  test('a forwarder without upstreams says that it has none', () => {
    expect(createDnsForwarder(() => []).available()).toBe(false);
  });
});

const outsideOf = (world: DnsForwarder, site: DnsForwarder): ExternalDns => ({
  world,
  site,
  siteBeyondHost: site,
  searchDomains: () => [],
});

test('private names are asked only of resolvers of the site', async () => {
  const asked: string[] = [];
  let isThere = true;
  const forwarder = (name: string) => ({
    available: () => name === 'world' || isThere,
    forward: async (refusal: Uint8Array) => {
      asked.push(`${name} ${decode(Buffer.from(refusal)).questions[0]?.name}`);
      return refusal;
    },
  });
  const zone = createMeshZone(DOMAIN, 'h1', ['127.0.0.0/8']);
  const respond = createDnsResponder(zone, outsideOf(forwarder('world'), forwarder('site')));
  const replyTo = (client: string, name: string) =>
    new Promise<Buffer>((replied) =>
      respond(question(name, 'A'), 'udp', client, (reply) => {
        replied(Buffer.from(reply));
        return false;
      }),
    );
  for (const name of ['www.example.com', 'db.corp.local']) await replyTo('127.0.0.1', name);
  expect(asked).toEqual(['world www.example.com', 'site db.corp.local']);
  isThere = false;
  const replies = ['127.0.0.1', '172.17.0.2'].map((client) => replyTo(client, 'db.corp.local'));
  // When refused, the host's own programs ask the next server. Otherwise they would believe that the name
  // does not exist.
  expect((await Promise.all(replies)).map((reply) => decode(reply).rcode)).toEqual(['REFUSED', 'NXDOMAIN']);

  const isSite = (address: string) => isPrivateResolver({ address, port: 53 });
  expect(
    ['10.0.0.2', '192.168.1.1', '169.254.169.253', 'fd00::53', 'fe80::1%eth0', '127.0.0.1', '::1'].filter(
      isSite,
    ),
  ).toHaveLength(7);
  expect(['8.8.8.8', '172.32.0.1', '2001:db8::1'].filter(isSite)).toEqual([]);
});

test('a service has resolvers of its own for names outside the mesh, and the names of the mesh all the same', async () => {
  const asked: (readonly string[] | undefined)[] = [];
  const forwarder: DnsForwarder = {
    available: () => false,
    forward: async (refusal, _client, _limit, resolvers) => {
      asked.push(resolvers);
      return refusal;
    },
  };
  const zone = createMeshZone(DOMAIN, 'h1', ['127.0.0.0/8', '172.17.0.0/16']);
  const web = {
    id: 's1',
    name: 'web',
    fullName: 'web',
    tasks: [],
    clients: [['172.17.0.2', '1'] as [string, string]],
  };
  applyDelta(zone, { serial: 1, services: [['s1', { ...web, resolvers: ['192.0.2.53'] }]] });
  const respond = createDnsResponder(zone, outsideOf(forwarder, forwarder));
  const rcodeOf = (client: string, name: string) =>
    new Promise<unknown>((replied) =>
      respond(question(name, 'A'), 'udp', client, (reply) => {
        replied(Reflect.get(decode(Buffer.from(reply)), 'rcode'));
        return false;
      }),
    );
  expect(await rcodeOf('172.17.0.2', 'web')).toBe('NOERROR');
  expect(asked).toEqual([]);
  for (const name of ['www.example.com', 'nas']) await rcodeOf('172.17.0.2', name);
  await rcodeOf('172.17.0.3', 'www.example.com');
  expect(asked).toEqual([['192.0.2.53'], ['192.0.2.53']]);
});

describe('resolv.conf', () => {
  const addresses = (conf: string, resolved = '', own: string[] = []) =>
    chooseUpstreams(conf, resolved, new Set(own)).map(({ address }) => address);
  test('gives addresses in their order, and ignores other text', () => {
    const text =
      '# nameserver 9.9.9.9\nsearch x\nnameserver 192.0.2.53\n nameserver  fe80::1%eth0 # x\nnameserver nonsense\n';
    expect(addresses(text)).toEqual(['192.0.2.53', 'fe80::1%eth0']);
  });
  test('gives no addresses of our own, which would bring the question back', () => {
    const text = 'nameserver 169.254.20.10\nnameserver 192.0.2.53\n';
    expect(addresses(text, '', ['169.254.20.10'])).toEqual(['192.0.2.53']);
  });
  test('leads past the stub of systemd-resolved', () => {
    expect(addresses('nameserver 127.0.0.53\n', 'nameserver 192.0.2.53\n')).toEqual(['192.0.2.53']);
    expect(addresses('nameserver 127.0.0.53\n')).toEqual(['127.0.0.53']);
  });
});
