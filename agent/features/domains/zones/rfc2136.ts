/** Reads a zone by signed queries, and changes it by DNS updates (RFC 2136), over TCP. */
import { randomInt } from 'node:crypto';
import { connect } from 'node:net';
import { answer, type Decoded, type DecodedRecord, decode, encode, name as nameCodec } from 'dns-packet';
import type { NewDnsZone } from '../../../../protocol/base/contract/zones.ts';
import { canonicalIpAddress } from '../../../../protocol/base/formats/public-address.ts';
import { isPortText } from '../../../../protocol/base/formats/route.ts';
import type { DnsChange, DnsRecord } from '../../../../protocol/network/domains/zones/records.ts';
import type { UnsealedZone } from '../../../../protocol/network/domains/zones/zone.ts';
import { readTsigKey } from './key.ts';
import type { DnsProvider, ZoneCredentials } from './provider.ts';
import { signTsig } from './tsig.ts';

const ANSWER_MS = 5_000;
const [UPDATE, CLASS_NONE, UPDATES_AT] = [5 << 11, 254, 8];
const REASONS: Record<string, string> = {
  REFUSED: 'it has no such zone, or the key may not change these records',
  NOTAUTH: 'it is not the primary server of the zone',
};

function nameServerIn(written: string): string {
  const [, host, port = '53'] =
    /^(\[[\da-f:]+\]|[\w.-]+)(?::(\d+))?$/i.exec(
      written.includes(':') && canonicalIpAddress(written) ? `[${written}]` : written,
    ) ?? [];
  if (!host || !isPortText(port)) throw new Error('write the name server as HOST or HOST:PORT');
  return `${host}:${port}`;
}

export async function readAccess(_zone: string, given: NewDnsZone): Promise<ZoneCredentials> {
  return { key: readTsigKey(given.key), server: nameServerIn(given.server ?? '') };
}

/** Sends the messages one after the other on one connection. */
async function exchange({ server, key }: UnsealedZone, messages: Buffer[]): Promise<Decoded[]> {
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(server) ?? [];
  const socket = connect({ host, port: Number(port), timeout: ANSWER_MS, noDelay: true });
  socket.on('timeout', () => socket.destroy(Object.assign(new Error(), { code: 'ETIMEDOUT' })));
  const chunks = socket[Symbol.asyncIterator]();
  const replies: Decoded[] = [];
  try {
    for (const message of messages) {
      const { signed, whyWrong } = signTsig(key, message);
      socket.write(Buffer.concat([Buffer.from([signed.length >> 8, signed.length & 255]), signed]));
      let bytes = Buffer.alloc(0);
      while (bytes.length < 2 || bytes.length < 2 + bytes.readUInt16BE(0)) {
        const { value, done } = await chunks.next().catch((error) => {
          throw new Error(`the name server ${server} did not answer over TCP (${error.code})`);
        });
        if (done) throw new Error(`the name server ${server} closed the connection`);
        bytes = Buffer.concat([bytes, value]);
      }
      const reply = decode(bytes.subarray(2));
      const { rcode } = reply;
      const why =
        whyWrong(bytes.subarray(2)) ??
        (['NOERROR', 'NXDOMAIN'].includes(rcode) ? null : `${REASONS[rcode] ?? 'it has failed'} (${rcode})`);
      if (why !== null) throw new Error(`the name server ${server} refused the request: ${why}`);
      replies.push(reply);
    }
    return replies;
  } finally {
    socket.destroy();
  }
}

function recordOf({ name, type, data }: DecodedRecord): DnsRecord {
  const text = Array.isArray(data) ? data.join('') : String(data);
  return {
    name: name.toLowerCase(),
    type,
    value: type === 'AAAA' ? (canonicalIpAddress(text) ?? text) : text,
  };
}

/** The library does not know the class that deletes a record. */
function deletion({ name, type, value }: DnsRecord): Buffer {
  const bytes = answer.encode({ name, type, ttl: 0, data: value });
  bytes.writeUInt16BE(CLASS_NONE, nameCodec.encode(name).length + 2);
  return bytes;
}

/**
 * Names the right that a refused update lacks. BIND answers such an update with REFUSED, and Knot with
 * BADKEY, although it knows the key: every change follows a query that the same key has signed.
 */
function explainRefusal(error: Error, { server }: UnsealedZone, { add, remove }: DnsChange): Error {
  const code = /\((BADKEY|REFUSED)\)$/.exec(error.message)?.[1];
  if (code === undefined) return error;
  const refusal = `the name server ${server} refused the change (${code})`;
  const alias = remove.find(({ type }) => type === 'CNAME');
  if (alias)
    return new Error(
      `${refusal}: allow the key to change CNAME records too, or delete the CNAME of ${alias.name} yourself`,
    );
  const records = [...add, ...remove];
  const types = [...new Set(records.map(({ type }) => type))].sort().join(', ');
  const names = [...new Set(records.map(({ name }) => name))].join(', ');
  return new Error(`${refusal}: allow the key to change the ${types} records of ${names}`);
}

export const open = (zone: UnsealedZone): DnsProvider => ({
  async ask(queries) {
    const messages = queries.map((query) =>
      encode({ type: 'query', id: randomInt(65_536), questions: [query] }),
    );
    return (await exchange(zone, messages)).map(({ flag_aa, answers, authorities }, at) => {
      const { name, type } = queries[at]!;
      if (flag_aa)
        return answers.map(recordOf).filter((one) => one.name === name && [type, 'CNAME'].includes(one.type));
      const delegation = authorities
        .map(recordOf)
        .filter((one) => one.type === 'NS' && one.name.endsWith(`.${zone.name}`));
      if (delegation.length > 0) return delegation;
      throw new Error(`the name server ${zone.server} does not have the zone ${zone.name}`);
    });
  },
  async change({ add, remove }) {
    const questions = [{ name: zone.name, type: 'SOA' }];
    const message = Buffer.concat([
      encode({ type: 'query', id: randomInt(65_536), flags: UPDATE, questions }),
      ...remove.map(deletion),
      ...add.map(({ name, type, value }) => answer.encode({ name, type, ttl: zone.ttl, data: value })),
    ]);
    message.writeUInt16BE(add.length + remove.length, UPDATES_AT);
    await exchange(zone, [message]).catch((error) => {
      throw explainRefusal(error, zone, { add, remove });
    });
  },
});
