/** Replies of other resolvers, which are as untrusted as questions. */
import { decode, encode } from 'dns-packet';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readUpstreamAnswer, upstreamReply } from '../../../protocol/network/dns/upstream-answer.ts';
import { mesh, question, send } from './mesh.ts';

const RUNS = Number(process.env.FUZZ_RUNS ?? 20_000);
const NAME = 'www.example.com';
const refusal = send(mesh(), question(NAME, 'A', { edns: {} })).bytes;
const questionEnd = question(NAME, 'A').length;

const questions = [{ type: 'A', name: NAME }];
const soa = { mname: 'ns.example.com', rname: 'x.example.com', minimum: 300 };
const replies = [
  { answers: [{ type: 'A', name: NAME, ttl: 60, data: '192.0.2.1' }] },
  {
    answers: [
      { type: 'CNAME', name: NAME, ttl: 2 ** 31, data: 'a.example.com' },
      { type: 'A', name: 'a.example.com', ttl: 5, data: '192.0.2.1' },
    ],
    additionals: [{ type: 'OPT', name: '.', udpPayloadSize: 1232, flags: 0, options: [] }],
  },
  { flags: 0x0183, authorities: [{ type: 'SOA', name: 'example.com', ttl: 60, data: soa }] },
].map((reply) => encode({ type: 'response', id: 1, flags: 0x0180, questions, ...reply }));

const spoilt = fc
  .tuple(
    fc.constantFrom(...replies),
    fc.array(fc.tuple(fc.nat(200), fc.nat(255)), { maxLength: 4 }),
    fc.nat(300),
  )
  .map(([reply, changes, end]) => {
    const bytes = Uint8Array.from(reply.subarray(0, Math.max(end, questionEnd)));
    for (const [at, byte] of changes) if (at < bytes.length) bytes[at] = byte;
    return bytes;
  });

test('a damaged reply is dropped, or can be passed on safely', async () => {
  let told = 0;
  await fc.assert(
    fc.property(spoilt, fc.nat(100), fc.integer({ min: 100, max: 1232 }), (reply, ageSeconds, limit) => {
      const finding = readUpstreamAnswer(reply, questionEnd);
      if (finding === undefined) return;
      told++;
      const said = upstreamReply(finding, refusal, ageSeconds, limit);
      expect(said.length).toBeLessThanOrEqual(limit);
      expect([...said.subarray(0, 2)]).toEqual([...refusal.subarray(0, 2)]);
      expect(finding.keepSeconds).toBeLessThanOrEqual(3_600);
      expect(finding.ttlsAt.every((at) => at + 4 <= finding.records.length)).toBe(true);
    }),
    { numRuns: RUNS },
  );
  expect(told).toBeGreaterThan(RUNS / 4);
});

test('a cached reply keeps all records, and its times to live shrink with age', () => {
  const [one, two, none] = replies.map((reply) => readUpstreamAnswer(reply, questionEnd)!);
  const ttls = (finding: typeof one, ageSeconds: number) =>
    decode(Buffer.from(upstreamReply(finding!, refusal, ageSeconds, 1232))).answers.map(({ ttl }) => ttl);
  expect([ttls(one, 0), ttls(one, 59), ttls(one, 80)]).toEqual([[60], [1], [1]]);
  expect(two).toMatchObject({ keepSeconds: 0, counts: [2, 0] });
  expect(none).toMatchObject({ keepSeconds: 60, counts: [0, 1], rcode: 3 });
});
