/**
 * Sends the same queries, many of them slightly wrong, to our server and to Knot DNS with the same zone, and
 * compares the answers.
 */
import type { Socket } from 'node:dgram';
import { decode } from 'dns-packet';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createDnsResponder, createExternalDns } from '../../agent/drivers/dns/respond.ts';
import { listenDnsUdp } from '../../agent/drivers/dns/udp.ts';
import { relativeDnsName } from '../../protocol/network/dns/name.ts';
import { CLASS_IN, OPCODE_MASK, parseQuery, QTYPE } from '../../protocol/network/dns/wire.ts';
import { DOMAIN, mesh, question } from '../unit/naming/mesh.ts';
import { openBatches } from './batch.ts';
import { type Knot, startKnot, withoutKnot } from './knot.ts';
import { createMutator } from './mutate.ts';

const BATCHES = 200;
const BATCH = 64;

type Class = 'answer' | 'nothing' | 'refused' | 'error or silence';

function classOf(reply: Buffer | undefined): Class {
  if (reply === undefined) return 'error or silence';
  const { rcode, answers, flag_tc, additionals } = decode(reply);
  if (additionals.some(({ extendedRcode }) => extendedRcode)) return 'error or silence';
  if (rcode === 'REFUSED' || rcode === 'NOTAUTH') return 'refused';
  if (rcode === 'NXDOMAIN') return 'nothing';
  if (rcode !== 'NOERROR') return 'error or silence';
  return answers.length > 0 || flag_tc ? 'answer' : 'nothing';
}

/**
 * True if both answers may stand. For anything but an ordinary question about our zone, neither may answer
 * it: Knot sends nothing where we refuse, and we deny private names of others.
 */
function agree(packet: Buffer, one: Class, other: Class): boolean {
  if (one === other) return true;
  const query = parseQuery(packet);
  const isOurs = query !== undefined && relativeDnsName(DOMAIN, query.name) !== undefined;
  const isPlain = isOurs && (query.flags & OPCODE_MASK) === 0 && query.class === CLASS_IN;
  if (isPlain && query.type === QTYPE.ANY)
    return [one, other].every((it) => it === 'answer' || it === 'nothing');
  if (isPlain && query.type < QTYPE.TKEY) return false;
  return one !== 'answer';
}

describe.skipIf(withoutKnot)(`beside Knot DNS${withoutKnot ? ` (${withoutKnot})` : ''}`, () => {
  let knot: Knot;
  let ours: Socket;
  beforeAll(async () => {
    const nobody = createExternalDns(() => ({ upstreams: [], searchDomains: [] }));
    ours = await listenDnsUdp({ address: '127.0.0.1', port: 0 }, createDnsResponder(mesh(), nobody));
    knot = await startKnot(mesh());
  });
  afterAll(() => {
    ours?.close();
    knot?.stop();
  });

  test('our answers and those of Knot DNS are of the same class', async () => {
    const wires = await Promise.all([openBatches(ours.address().port), openBatches(knot.port)]);
    const mutator = createMutator(7, { onlyEdns: true });
    const differences: string[] = [];
    const seen = new Map<string, number>();
    for (let batch = 0; batch < BATCHES; batch++) {
      const packets = Array.from({ length: BATCH }, () => mutator.next());
      const last = () => question('shoal.internal', 'SOA');
      const [mine, theirs] = await Promise.all(
        wires.map((wire) =>
          wire.exchange(
            packets.map((packet) => Buffer.from(packet)),
            last(),
          ),
        ),
      );
      packets.forEach((packet, i) => {
        const [one, other] = [classOf(mine![i]), classOf(theirs![i])];
        seen.set(one, (seen.get(one) ?? 0) + 1);
        if (!agree(packet, one, other)) differences.push(`${one} | ${other} | ${packet.toString('hex')}`);
      });
    }
    for (const wire of wires) wire.close();
    expect(differences).toEqual([]);
    for (const count of seen.values()) expect(count).toBeGreaterThan((BATCHES * BATCH) / 20);
    expect(seen.size).toBe(4);
  });
});
