/**
 * The parts of a DNS answer besides its records: flags, sizes and result codes; and the packets that get no
 * answer.
 */
import { describe, expect, test } from 'vitest';
import { createRandom, randomBelow, randomFraction } from '../../../protocol/base/random.ts';
import { answerDnsQuery } from '../../../protocol/network/dns/answer.ts';
import { applyDelta } from '../../../protocol/network/dns/zone.ts';
import {
  ask,
  DOMAIN,
  HERE,
  hosts,
  mesh,
  NEIGHBOUR,
  question,
  STRANGER,
  send,
  service,
  task,
} from './mesh.ts';

const zone = mesh();
const WEB = `web.shop.${DOMAIN}`;
const BIG = `big.${DOMAIN}`;
const opt = (reply: ReturnType<typeof ask>) => reply.additionals.find(({ type }) => type === 'OPT');

describe('the flags of an answer', () => {
  test('AA is set, RD and CD are copied from the question, the rest is cleared', () => {
    const reply = ask(zone, WEB, 'A', { flags: 0x0100 | 0x0010 | 0x0020 | 0x0040 });
    expect(reply).toMatchObject({
      flag_aa: true,
      flag_rd: true,
      flag_cd: true,
      flag_ad: false,
      flag_ra: true,
    });
    expect(reply.flags & 0x0040).toBe(0);
    expect(ask(zone, WEB, 'A', { flags: 0 }).flag_rd).toBe(false);
  });

  test('RA, which offers recursion, is set for members of the mesh only', () => {
    expect(ask(zone, WEB, 'A', { client: NEIGHBOUR }).flag_ra).toBe(true);
    expect(ask(zone, WEB, 'A', { client: STRANGER }).flag_ra).toBe(false);
  });

  test('an answer repeats the name in the letter case of the question', () => {
    const reply = ask(zone, 'wEb.ShOp.sHoAl.InTeRnAl', 'A');
    expect(reply.questions[0]!.name).toBe('wEb.ShOp.sHoAl.InTeRnAl');
    expect(reply.answers[0]!.name).toBe('wEb.ShOp.sHoAl.InTeRnAl');
  });
});

describe('a packet that is no ordinary question', () => {
  const codes: [what: string, packet: Buffer, rcode: string][] = [
    ['opcode STATUS', question(WEB, 'A', { flags: 2 << 11 }), 'NOTIMP'],
    ['UPDATE', question(DOMAIN, 'SOA', { flags: 5 << 11 }), 'NOTIMP'],
    ['class CH', question('version.bind', 'TXT', { class: 'CH' }), 'REFUSED'],
    ['class ANY', question(WEB, 'A', { class: 'ANY' }), 'REFUSED'],
    ['AXFR', question(DOMAIN, 'AXFR'), 'REFUSED'],
    ['IXFR', question(DOMAIN, 'IXFR'), 'REFUSED'],
    ['no question', Buffer.from('126701000000000000000000', 'hex'), 'FORMERR'],
    ['trailing bytes', Buffer.concat([question(WEB, 'A'), Buffer.from([0])]), 'FORMERR'],
    ['two questions', twoQuestions(), 'FORMERR'],
    ['a pointer in the question', Buffer.from('126701000001000000000000c00c00010001', 'hex'), 'FORMERR'],
  ];
  test.each(codes)('%s gets an error code and no records', (_what, packet, rcode) => {
    const { reply, verdict } = send(zone, packet);
    expect(reply).toMatchObject({ rcode, answers: [] });
    expect(verdict).toBe('reply');
  });

  test.each([
    ['a response', Buffer.from('126781000001000000000000', 'hex')],
    ['less than a header', Buffer.from('1267010000', 'hex')],
  ])('%s gets no reply', (_what, packet) => {
    expect(send(zone, packet)).toMatchObject({ verdict: 'drop', length: 0 });
  });

  function twoQuestions(): Buffer {
    const one = question(WEB, 'A');
    const two = Buffer.concat([one, one.subarray(12)]);
    two.writeUInt16BE(2, 4);
    return two;
  }

  test('ANY gets one HINFO record or none (RFC 8482)', () => {
    expect(ask(zone, WEB, 'ANY').answers).toMatchObject([{ type: 'HINFO' }]);
    expect(ask(zone, `shop.${DOMAIN}`, 'ANY').answers).toEqual([]);
  });
});

describe('a question for a name outside the mesh', () => {
  test('is forwarded for a member, with a refusal ready in case no upstream answers', () => {
    const { verdict, reply } = send(zone, question('www.example.com', 'A'));
    expect(verdict).toBe('forward');
    expect(reply).toMatchObject({ rcode: 'REFUSED', flag_aa: false, answers: [], authorities: [] });
  });
  test.each([
    ['nas', 'forwardToSite'],
    ['metadata.google.internal', 'forwardToSite'],
    ['db.corp.local', 'forwardToSite'],
    ['7.3.168.192.in-addr.arpa', 'forwardToSite'],
    // The agent answers these itself: names of the mesh without a record for this client, and names that
    // exist nowhere.
    ['web', 'reply'],
    ['9.9.17.172.in-addr.arpa', 'reply'],
    ['internal', 'reply'],
    ['x.onion', 'reply'],
    ['use-application-dns.net', 'reply'],
  ])('for %s leads to `%s`', (name, verdict) => {
    const sent = send(zone, question(name, 'A'));
    expect(sent.verdict).toBe(verdict);
    if (name !== 'internal') expect(sent.reply?.rcode).toBe('NXDOMAIN');
    expect(send(zone, question(name, 'A'), { client: STRANGER }).verdict).toBe('reply');
  });
  test.each(['com', 'internal', 'web'])('for the keys of %s is forwarded to the root', (name) => {
    for (const type of ['DS', 'DNSKEY'] as const)
      expect(send(zone, question(name, type)).verdict).toBe('forward');
    expect(send(zone, question(name, 'DS'), { client: STRANGER }).verdict).toBe('reply');
  });
  test('is refused to strangers, without the RD flag, and without upstreams', () => {
    expect(send(zone, question('www.example.com', 'A'), { client: STRANGER }).verdict).toBe('reply');
    expect(send(zone, question('www.example.com', 'A', { flags: 0 })).verdict).toBe('reply');
    expect(send({ ...zone, recursive: false }, question('www.example.com', 'A')).verdict).toBe('reply');
  });
});

describe('EDNS', () => {
  test('an answer has no OPT record if the question had none', () => {
    expect(opt(ask(zone, WEB, 'A'))).toBeUndefined();
  });
  test('an answer has version 0, the size 1232, the DO flag of the question and no unknown options', () => {
    const edns = { flags: 0x8080, options: [{ code: 65_001, data: Buffer.from([0]) }] };
    expect(opt(ask(zone, WEB, 'A', { edns }))).toMatchObject({
      udpPayloadSize: 1232,
      ednsVersion: 0,
      flag_do: true,
      options: [],
    });
  });
  test('version 1 gets the error BADVERS', () => {
    const reply = ask(zone, WEB, 'A', { edns: { ednsVersion: 1 } });
    expect(reply.answers).toEqual([]);
    expect(reply.flags & 0x0f).toBe(0);
    expect(opt(reply)).toMatchObject({ extendedRcode: 1, ednsVersion: 0 });
  });
});

describe('the size of an answer', () => {
  const sizes: [edns: object | undefined, limit: number, whole: boolean][] = [
    [undefined, 512, false],
    [{ udpPayloadSize: 100 }, 512, false],
    [{ udpPayloadSize: 1000 }, 1000, false],
    [{ udpPayloadSize: 4096 }, 1232, false],
  ];
  test.each(sizes)('over UDP with EDNS %o is at most %i bytes', (edns, limit) => {
    const sent = send(zone, question(BIG, 'A', edns && { edns }));
    expect(sent.limit).toBe(limit);
    expect(sent.length).toBeLessThanOrEqual(limit);
    expect(sent.length).toBeGreaterThan(limit - 16);
    expect(sent.reply!.flag_tc).toBe(true);
  });
  test('over TCP has no limit: every address is in it', () => {
    const reply = ask(zone, BIG, 'A', { transport: 'tcp' });
    expect(reply.flag_tc).toBe(false);
    expect(new Set(reply.answers.map(({ data }) => data)).size).toBe(90);
  });
  test('is kept by leaving out the addresses of SRV targets first', () => {
    const name = `_http._tcp.web.shop.${DOMAIN}`;
    const reply = ask(zone, name, 'SRV');
    expect(reply.additionals.map(({ name, data }) => `${name} ${data}`).sort()).toEqual([
      `1.web.shop.${DOMAIN} 172.17.0.2`,
      `2.web.shop.${DOMAIN} 10.0.0.2`,
    ]);
    const crowded = ask(zone, `_http._tcp.big.${DOMAIN}`, 'SRV', { edns: {} });
    expect(crowded).toMatchObject({ flag_tc: true, additionals: [{ type: 'OPT' }] });
  });
  test('is never written into a buffer under 512 bytes', () => {
    expect(answerDnsQuery(question(WEB, 'A'), 'udp', HERE, zone, 0, new Uint8Array(511))).toMatchObject({
      verdict: 'drop',
      length: 0,
    });
  });
});

test('every record and every negative answer has a TTL of one second', () => {
  expect(ask(zone, WEB, 'A').answers.map(({ ttl }) => ttl)).toEqual([1, 1]);
  expect(ask(zone, `nope.${DOMAIN}`, 'A').authorities).toMatchObject([
    {
      name: DOMAIN,
      type: 'SOA',
      ttl: 1,
      data: { mname: `ns.${DOMAIN}`, rname: `hostmaster.${DOMAIN}`, serial: 7, minimum: 1 },
    },
  ]);
});

describe('the order of addresses in an answer', () => {
  const random = createRandom(1);
  test('puts each address first equally often, and leaves none out', () => {
    const firsts = new Map<unknown, number>();
    const rounds = 9_000;
    for (let i = 0; i < rounds; i++) {
      const { answers } = ask(zone, BIG, 'A', { transport: 'tcp', rotation: randomBelow(random, 2 ** 32) });
      expect(answers).toHaveLength(90);
      firsts.set(answers[0]!.data, (firsts.get(answers[0]!.data) ?? 0) + 1);
    }
    const expected = rounds / 90;
    const chiSquare = [...firsts.values()].reduce((sum, seen) => sum + (seen - expected) ** 2 / expected, 0);
    expect(firsts.size).toBe(90);
    // the 99.9th percentile of chi-square at 89 degrees of freedom
    expect(chiSquare).toBeLessThan(135.98);
  });
  test('begins with containers that the client reaches directly, before published ports', () => {
    for (let i = 0; i < 20; i++)
      expect(
        ask(zone, WEB, 'A', { rotation: Math.floor(randomFraction(random) * 1e9) }).answers[0]!.data,
      ).toBe('172.17.0.2');
  });
  test("has the task that belongs to the client's host first, and then those of its zone in turn", () => {
    const zoned = mesh();
    const more = ['north', 'south', 'north'].map((where, i) => ({
      ...hosts[1]!,
      id: `z${i}`,
      address: `10.0.1.${i}`,
      labels: { zone: where },
    }));
    const tasks = [...more, hosts[0]!].map((host, i) => task(`${i}`, host));
    applyDelta(zoned, {
      serial: 8,
      services: [['30', { ...service('30', 'wide', undefined, tasks), isHostBound: true }]],
      hosts: [...hosts, ...more],
    });
    const orders = Array.from({ length: 20 }, (_, rotation) =>
      ask(zoned, `wide.${DOMAIN}`, 'A', { rotation })
        .answers.map(({ data }) => data)
        .join(' '),
    );
    expect(new Set(orders)).toEqual(
      new Set(['10.0.0.1 10.0.1.0 10.0.1.2 10.0.1.1', '10.0.0.1 10.0.1.2 10.0.1.0 10.0.1.1']),
    );
  });
});
