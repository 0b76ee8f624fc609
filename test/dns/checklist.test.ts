/**
 * Checks row by row, with the real server, what resolvers and their users rely on. `docs/reference/limits.md`
 * lists what is not supported.
 */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { frameDnsMessage } from '../../agent/drivers/dns/framing.ts';
import { type Dns, startDns } from '../../agent/drivers/dns/server.ts';
import type { ZoneService } from '../../protocol/network/dns/zone-view.ts';
import { DOMAIN, hosts, question, service, services, task } from '../unit/naming/mesh.ts';
import { askTcp, askUdp, countReplies, dig, digMissing, startUpstream, type Upstream } from './client.ts';

const WEB = `web.shop.${DOMAIN}`;
const SRV = `_http._tcp.${WEB}`;
const SILENCE_MS = 300;
const SOA = /\sshoal\.internal\.\s+1\s+IN\s+SOA/;
const NODATA = [/status: NOERROR/, /ANSWER: 0, AUTHORITY: 1/, SOA];
/** Addresses of this machine that stand for containers of two stacks, each with its own `db`. */
const SHOP = '127.0.0.2';
const BLOG = '127.0.0.3';

const [alpha, beta] = hosts as [(typeof hosts)[0], (typeof hosts)[0]];
const more: ZoneService[] = [
  service('20', 'cart', 'shop', [task('1', alpha, { containerAddress: SHOP })]),
  service('21', 'post', 'blog', [task('1', alpha, { containerAddress: BLOG })]),
  service(
    '22',
    'huge',
    undefined,
    Array.from({ length: 150 }, (_, i) => task(`${i}`, beta, { hostAddress: `10.2.0.${i}` })),
  ),
  service(
    '23',
    'five',
    undefined,
    Array.from({ length: 5 }, (_, i) => task(`${i}`, beta, { hostAddress: `10.3.0.${i}` })),
  ),
  service('24', 'ending', undefined, [task('1', beta)]),
];
const whole = { serial: 7, services: [...services, ...more].map((one) => [one.id, one] as const), hosts };

describe.skipIf(digMissing)('checklist (skipped where dig is not installed)', () => {
  let upstream: Upstream;
  let dns: Dns;
  /** the same zone, in which clients of this machine count as strangers */
  let abroad: Dns;
  const start = async (localSubnets: string[], upstreams: { address: string; port: number }[]) =>
    startDns({
      listen: [{ address: '127.0.0.1', port: 0 }],
      domain: DOMAIN,
      self: 'h1',
      localSubnets,
      upstreams,
    });
  const portOf = ({ bound }: Dns): number => bound[0]!.port;

  beforeAll(async () => {
    upstream = await startUpstream();
    const dead = await startUpstream();
    dead.close();
    const upstreams = [dead, upstream].map(({ port }) => ({ address: '127.0.0.1', port }));
    [dns, abroad] = await Promise.all([start(['127.0.0.0/8'], upstreams), start([], upstreams)]);
    // Row 35: an empty view denies no names.
    expect(await dig(portOf(dns), WEB)).toMatch(/status: SERVFAIL/);
    for (const one of [dns, abroad]) {
      one.update({ ...whole, services: whole.services.map(([id, it]) => [id, it]) });
      await vi.waitFor(
        async () => expect((await ask(`five.${DOMAIN}`, 'A', one)).rcode).toBe('NOERROR'),
        20_000,
      );
    }
  });
  afterAll(async () => {
    await Promise.all([dns?.close(), abroad?.close()]);
    upstream?.close();
  });

  const ask = (name: string, type = 'A', server = dns, from?: string) =>
    askUdp(portOf(server), question(name, type), undefined, from);
  /** Checks that the output of `dig` matches all of these. */
  const says =
    (words: string, ...patterns: RegExp[]) =>
    async () => {
      const said = await dig(portOf(dns), words);
      for (const pattern of patterns) expect(said).toMatch(pattern);
    };
  const hears = async (packet: Buffer) => (await askUdp(portOf(dns), packet)).rcode;
  const expectSilence = (packet: Buffer) =>
    expect(askUdp(portOf(dns), packet, SILENCE_MS)).rejects.toThrow('no answer');
  /** Checks that these names are answered without asking an upstream. */
  const stays =
    (...names: string[]) =>
    async () => {
      const before = upstream.asked.length;
      for (const name of names) await ask(name);
      expect(upstream.asked.slice(before)).toEqual([]);
    };

  const rows: [row: string, ...checks: (() => Promise<void>)[]][] = [
    [
      '1 a known name of a type that exists is answered',
      says(
        WEB,
        /status: NOERROR/,
        /flags: qr aa rd ra;/,
        /ANSWER: 2,/,
        /web\.shop\S+\s+1\s+IN\s+A\s+10\.0\.0\.2/,
      ),
    ],
    [
      '2 a known name of a type that does not exist gets "no data"',
      ...['AAAA', 'DS', 'HTTPS', 'TYPE65280'].map((type) => says(`${WEB} ${type}`, ...NODATA)),
    ],
    ['3 an unknown name gets NXDOMAIN', says(`nope.${DOMAIN}`, /status: NXDOMAIN/, /AUTHORITY: 1/, SOA)],
    [
      '4 an empty non-terminal gets "no data"',
      ...[`_tcp.${WEB}`, `tasks.${DOMAIN}`].map((name) => says(name, ...NODATA)),
    ],
    [
      '5 a service whose tasks have ended gets "no data"',
      says(`idle.shop.${DOMAIN}`, ...NODATA),
      async () => {
        expect((await ask(`ending.${DOMAIN}`)).answers).toHaveLength(1);
        dns.update({ serial: 8, services: [['24', service('24', 'ending', undefined, [])]] });
        await expect.poll(async () => (await ask(`ending.${DOMAIN}`)).answers).toHaveLength(0);
        await says(`ending.${DOMAIN}`, ...NODATA)();
      },
    ],
    [
      "6 upper and lower case mean the same, and the reply keeps the client's",
      says(
        'wEb.ShOp.sHoAl.InTeRnAl +noall +question +answer',
        /;wEb\.ShOp\.sHoAl\.InTeRnAl/,
        /\nwEb\.ShOp\.sHoAl\.InTeRnAl/,
      ),
    ],
    [
      '7 EDNS version 1 is refused with BADVERS',
      says(`${WEB} +edns=1 +noednsneg`, /status: BADVERS/, /EDNS: version: 0/, /ANSWER: 0/),
    ],
    [
      '8 unknown EDNS options and flags are ignored',
      says(
        `${WEB} +ednsopt=65001:00 +ednsflags=0x80`,
        /status: NOERROR/,
        /EDNS: version: 0, flags:; udp: 1232/,
      ),
    ],
    [
      '9 signatures on request, and questions without EDNS, are answered',
      says(`${WEB} +dnssec`, /EDNS: version: 0, flags: do;/, /ANSWER: 2/),
      says(`${WEB} +noedns`, /ADDITIONAL: 0/),
    ],
    [
      "10 answers over UDP keep to the client's size",
      says(`big.${DOMAIN} +noedns +ignore`, /flags: qr aa tc/, /MSG SIZE {2}rcvd: (49\d|50\d|51[0-2])\n/),
      says(
        `big.${DOMAIN} +bufsize=100 +ignore`,
        /flags: qr aa tc/,
        /MSG SIZE {2}rcvd: (49\d|50\d|51[0-2])\n/,
      ),
      says(`big.${DOMAIN} +bufsize=4096 +ignore`, /flags: qr aa tc/, /MSG SIZE {2}rcvd: 12[23]\d\n/),
    ],
    [
      '11 TCP carries large answers, and many questions in any pieces',
      says(`big.${DOMAIN} +tcp`, /flags: qr aa rd ra;/, /ANSWER: 90,/),
      async () => {
        const asked = [WEB, `big.${DOMAIN}`, `nope.${DOMAIN}`].map((name) =>
          frameDnsMessage(question(name, 'A')),
        );
        const stream = Buffer.concat(asked);
        const pieces = [stream.subarray(0, 1), stream.subarray(1, 70), stream.subarray(70)];
        expect((await askTcp(portOf(dns), pieces, 3)).map(({ rcode }) => rcode).sort()).toEqual([
          'NOERROR',
          'NOERROR',
          'NXDOMAIN',
        ]);
        expect(await askTcp(portOf(dns), [Buffer.from([0, 0])], 1)).toEqual([]);
      },
    ],
    [
      "12 SRV answers include their targets' addresses as long as they fit",
      says(
        `${SRV} SRV`,
        /0 1 30002 2\.web\.shop\.shoal\.internal/,
        /ADDITIONAL: 3/,
        /1\.web.*\sA\s+172\.17\.0\.2/,
      ),
      says(`_http._tcp.five.${DOMAIN} SRV +noedns +ignore`, /flags: qr aa rd ra;/, /ANSWER: 5,/),
    ],
    ['13 ANY', says(`${WEB} ANY +notcp`, /HINFO\s+"RFC8482"/)],
    [
      '14 zone transfers are refused',
      says(`${DOMAIN} AXFR`, /Transfer failed/),
      says(`${DOMAIN} IXFR=1 +tcp`, /Transfer failed/),
    ],
    [
      '15 other operations are refused',
      says(`${WEB} +opcode=STATUS`, /status: NOTIMP/),
      says(`${WEB} +opcode=UPDATE`, /status: (NOTIMP|FORMERR)/),
      says(`${WEB} +opcode=NOTIFY`, /status: NOTIMP/),
    ],
    [
      '16 no question and two questions are format errors',
      says('+header-only', /status: FORMERR/),
      async () => {
        const two = Buffer.concat([question(WEB, 'A'), question(WEB, 'A').subarray(12)]);
        two.writeUInt16BE(2, 4);
        expect(await hears(two)).toBe('FORMERR');
      },
    ],
    [
      '17 a response gets no answer',
      async () => {
        const response = question(WEB, 'A');
        response[2]! |= 0x80;
        await expectSilence(response);
      },
    ],
    [
      '18 other classes are refused',
      says('version.bind TXT -c CH', /status: REFUSED/),
      says(`${WEB} A -c ANY`, /status: REFUSED/),
    ],
    [
      '19 strangers get no answers about names outside the mesh',
      async () => {
        const said = await dig(portOf(abroad), 'www.example.com');
        expect(said).toMatch(/status: REFUSED/);
        expect(said).toMatch(/flags: qr rd;/);
        expect(said).toMatch(/AUTHORITY: 0/);
      },
    ],
    [
      '20 the flags of replies follow those of questions',
      says(`${WEB} +norecurse`, /flags: qr aa ra;/),
      says(`${WEB} +cdflag +adflag +zflag`, /flags: qr aa rd ra cd;/),
    ],
    [
      '21 cookies are ignored',
      says(`${WEB} +cookie=0011223344556677`, /status: NOERROR/, /^(?:(?!COOKIE)[\s\S])*$/),
    ],
    [
      '22 each endpoint is first equally often',
      async () => {
        const asked = Array.from({ length: 1_000 }, () => frameDnsMessage(question(`five.${DOMAIN}`, 'A')));
        const replies = await askTcp(portOf(dns), [Buffer.concat(asked)], asked.length);
        const firsts = Object.values(Object.groupBy(replies, ({ answers }) => String(answers[0]?.data)));
        const chiSquare = firsts.reduce((sum, seen) => sum + (seen!.length - 200) ** 2 / 200, 0);
        expect(firsts).toHaveLength(5);
        // One run in a million is above this, with 4 degrees of freedom.
        expect(chiSquare).toBeLessThan(33.4);
      },
    ],
    [
      '23 times to live are equal in a set, and zero if the owner says so',
      async () => {
        const lives = (await ask(`big.${DOMAIN}`)).answers.map(({ ttl }) => ttl);
        expect(new Set(lives)).toEqual(new Set([1]));
        expect((await ask('zero.example.com')).answers).toMatchObject([{ ttl: 0 }]);
      },
    ],
    [
      '24 at most 100 records are sent, a different part each time',
      async () => {
        const asked = Array.from({ length: 20 }, () => frameDnsMessage(question(`huge.${DOMAIN}`, 'A')));
        const replies = await askTcp(portOf(dns), [Buffer.concat(asked)], asked.length);
        expect(new Set(replies.map(({ answers }) => answers.length))).toEqual(new Set([100]));
        const seen = new Set(replies.flatMap(({ answers }) => answers.map(({ data }) => data)));
        expect(seen.size).toBeGreaterThan(110);
      },
    ],
    [
      '25 forwarding skips a dead upstream, fetches whole answers over TCP, and gives a reason when it fails',
      says('ok.example.com', /status: NOERROR/, /flags: qr rd ra;/, /192\.0\.2\.1/),
      says('long.example.com', /ANSWER: 30,/),
      says('silent.example.com', /status: SERVFAIL/, /EDE: 22/),
    ],
    [
      '26 forwarding answers again from memory',
      async () => {
        const before = upstream.asked.length;
        for (let i = 0; i < 3; i++) await ask('kept.example.com');
        expect(upstream.asked.slice(before)).toEqual(['udp kept.example.com']);
      },
    ],
    [
      '27 private names are never sent to other resolvers',
      stays(
        'foo',
        `nope.${DOMAIN}`,
        'x.internal',
        'x.localhost',
        'x.invalid',
        'x.test',
        'x.onion',
        'x.local',
      ),
      stays('1.2.168.192.in-addr.arpa', 'd.f.ip6.arpa', 'use-application-dns.net', 'x.home.arpa'),
    ],
    [
      '28 localhost is answered here',
      says('localhost', /\sA\s+127\.0\.0\.1/),
      says('localhost AAAA', /\sAAAA\s+::1/),
    ],
    [
      '29 names with a search domain cause no traffic',
      says(`www.example.com.${DOMAIN}`, /status: NXDOMAIN/),
      stays(`www.example.com.${DOMAIN}`, `www.example.com.shop.${DOMAIN}`),
    ],
    [
      '30 each stack sees its own names, also right after another stack asked',
      async () => {
        for (let i = 0; i < 3; i++) {
          expect((await ask(`db.${DOMAIN}`, 'A', dns, SHOP)).answers).toMatchObject([{ data: '10.0.0.2' }]);
          expect((await ask(`db.${DOMAIN}`, 'A', dns, BLOG)).answers).toMatchObject([{ data: '172.17.0.4' }]);
          expect((await ask(`db.${DOMAIN}`)).answers).toEqual([]);
        }
      },
    ],
    [
      '31 long names and bytes that are not letters are accepted',
      says(`${'a'.repeat(63)}.${DOMAIN}`, /status: NXDOMAIN/),
      says(`b\\195\\188ro._x.${DOMAIN}`, /status: NXDOMAIN/, /;b\\195\\188ro\._x/),
    ],
    [
      '32 broken packets get FORMERR or no answer',
      async () => {
        expect(await hears(Buffer.from('126701000001000000000000c00c00010001', 'hex'))).toBe('FORMERR');
        expect(await hears(Buffer.concat([question(WEB, 'A'), Buffer.of(0)]))).toBe('FORMERR');
        expect(await hears(question(WEB, 'A').subarray(0, 20))).toBe('FORMERR');
        await expectSilence(question(WEB, 'A').subarray(0, 11));
      },
    ],
    [
      '33 strangers get a limited number of answers a second, and no large ones over UDP',
      async () => {
        const big = await dig(portOf(abroad), `big.${DOMAIN} +bufsize=1232 +ignore`);
        expect(big).toMatch(/flags: qr aa tc/);
        expect(Number(/rcvd: (\d+)/.exec(big)?.[1])).toBeLessThan(300);
        expect(await dig(portOf(abroad), `big.${DOMAIN}`)).toMatch(/ANSWER: 90,/);
        const asked = 2_000;
        const { whole, truncated, seconds } = await countReplies(portOf(abroad), question(WEB, 'A'), asked);
        expect(whole).toBeLessThanOrEqual(200 + 100 * (seconds + 1));
        expect(truncated).toBeLessThanOrEqual((asked - whole) / 2 + 1);
        expect(truncated).toBeGreaterThan(0);
      },
    ],
    ['34 a star is a label like others', says(`*.${DOMAIN}`, /status: NXDOMAIN/)],
    [
      '36 suspect endpoints are named while there is nothing better, failed ones never',
      async () => {
        expect((await ask(`cron.${DOMAIN}`)).answers).toHaveLength(1);
        expect((await ask(WEB)).answers).toHaveLength(2);
        dns.update({
          serial: 9,
          services: [],
          hosts: hosts.map((host) => ({ ...host, alive: host === alpha })),
        });
        await expect.poll(async () => (await ask(WEB)).answers).toHaveLength(1);
        await says(`cron.${DOMAIN}`, ...NODATA)();
      },
    ],
  ];
  test.each(rows)('%s', async (_row, ...checks) => {
    for (const check of checks) await check();
  });
});
