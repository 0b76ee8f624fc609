/** The law of rule N29: a cut answer parses, and is the longest prefix of whole records that fits. */
import { decode, encode } from 'dns-packet';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cnameReply, planSearchDomains } from '../../../protocol/network/dns/search.ts';
import { readUpstreamAnswer, upstreamReply } from '../../../protocol/network/dns/upstream-answer.ts';
import { MAX_DNS_TCP_BYTES } from '../../../protocol/network/dns/wire.ts';
import { DOMAIN, mesh, question, SHOP, send } from './mesh.ts';

const NAME = 'nas.example.com';
/** An A record whose name is a pointer. */
const ADDRESS_BYTES = 16;

const zone = mesh();
const limits = fc.integer({ min: 512, max: 1232 });
const clients = fc.constantFrom({ client: SHOP }, { client: SHOP, edns: {} });
const addresses = fc.ipV4().map((data) => ({ type: 'A', name: NAME, ttl: 60, data }));
const records = fc.oneof(
  addresses,
  fc.nat(255).map((length) => ({ type: 'TXT', name: NAME, ttl: 60, data: 'x'.repeat(length) })),
  fc.nat().map((number) => ({ type: 'CNAME', name: NAME, ttl: 60, data: `n${number}.example.com` })),
);

const replyWith = (answers: object[], authorities: object[] = []): Buffer =>
  encode({ type: 'response', id: 1, questions: [{ type: 'A', name: NAME }], answers, authorities });

/** `bytesOf` gives the size of the record at a position of the whole answer. */
function expectLongestPrefix(
  cut: Uint8Array,
  whole: Uint8Array,
  limit: number,
  bytesOf = (_at: number) => ADDRESS_BYTES,
): void {
  const got = decode(Buffer.from(cut));
  const all = decode(Buffer.from(whole));
  const count = got.answers.length + got.authorities.length;
  expect(cut.length).toBeLessThanOrEqual(limit);
  expect(got.answers).toEqual(all.answers.slice(0, count));
  expect(got.authorities).toEqual(all.authorities.slice(0, got.authorities.length));
  expect(got.additionals).toEqual(all.additionals);
  expect(got.flag_tc).toBe(count < all.answers.length + all.authorities.length);
  if (got.flag_tc) expect(cut.length + bytesOf(count)).toBeGreaterThan(limit);
}

test('a forwarded answer, new or from the cache', async () => {
  const lists = fc.array(records, { maxLength: 15, size: 'max' });
  await fc.assert(
    fc.property(lists, lists, clients, limits, fc.nat(70), (answers, authorities, client, limit, age) => {
      const refusal = send(zone, question(NAME, 'A', client), client).bytes;
      const questionEnd = replyWith([]).length;
      const finding = readUpstreamAnswer(replyWith(answers, authorities), questionEnd)!;
      const bytesOf = (at: number) => replyWith([[...answers, ...authorities][at]!]).length - questionEnd;
      const told = (most: number) => upstreamReply(finding, refusal, age, most);
      expectLongestPrefix(told(limit), told(MAX_DNS_TCP_BYTES), limit, bytesOf);
    }),
  );
});

test('an answer that was found by a search domain', async () => {
  const lists = fc.array(addresses, { minLength: 1, maxLength: 120, size: 'max' });
  await fc.assert(
    fc.property(lists, clients, limits, (answers, client, limit) => {
      const packet = question('nas', 'A', client);
      const refusal = send(zone, packet, client).bytes;
      const [completed] = planSearchDomains(zone, packet, SHOP, refusal, ['example.com'])!.names;
      const told = (most: number) => cnameReply(completed!, replyWith(answers), refusal, most)!;
      expect(decode(Buffer.from(told(MAX_DNS_TCP_BYTES))).answers).toHaveLength(1 + answers.length);
      expectLongestPrefix(told(limit), told(MAX_DNS_TCP_BYTES), limit);
    }),
  );
});

test('an answer of the mesh', async () => {
  await fc.assert(
    fc.property(limits, fc.nat(1_000), (limit, rotation) => {
      const packet = question(`big.${DOMAIN}`, 'A', { edns: { udpPayloadSize: limit } });
      const whole = send(zone, packet, { rotation, transport: 'tcp' }).bytes;
      expectLongestPrefix(send(zone, packet, { rotation }).bytes, whole, limit);
    }),
  );
});
