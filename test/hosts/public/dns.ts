// The public DNS of a bed, for its hosts and its certificate authority.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { decode, encode } from 'dns-packet';
import { type Hosts, ok } from '../bed.ts';
import { gatewayOf } from '../network.ts';
import { load } from '../state.ts';

/** The machine's address in the network of the bed. */
export const outsideOf = (bed: Hosts): string => gatewayOf(load(bed.name).subnet);

/** Lets all hosts ask the name server at that address. */
export async function askOutside(bed: Hosts): Promise<void> {
  const script = `test -f /run/resolv.conf || { echo nameserver ${outsideOf(bed)} >/run/resolv.conf && mount --bind /run/resolv.conf /etc/resolv.conf; }`;
  for (const { index } of bed.hosts()) ok(await bed.exec(index, ['sh', '-c', script]));
}

/** A record of this name answers for all names below `.test` that have none. */
export const ALL_NAMES = '*.test';

export interface PublicDns {
  /** the address of each name; other names do not exist */
  records: Map<string, string>;
  /** lets all hosts ask this server; a host forgets that when it loses power */
  attach(): Promise<void>;
  close(): void;
}

export async function startPublicDns(bed: Hosts): Promise<PublicDns> {
  const records = new Map<string, string>();
  const socket = createSocket('udp4', (packet, from) => {
    const { id, questions } = decode(packet);
    const { name = '', type = '' } = questions[0] ?? {};
    const data = records.get(name.toLowerCase()) ?? (/\.test$/i.test(name) && records.get(ALL_NAMES));
    const answers = data && type === 'A' ? [{ name, type, ttl: 0, data }] : [];
    const flags = data ? 0x8180 : 0x8183;
    socket.send(encode({ type: 'response', id, flags, questions, answers }), from.port, from.address);
  });
  await once(socket.bind(53, outsideOf(bed)), 'listening');
  const attach = () => askOutside(bed);
  await attach();
  return { records, attach, close: () => void socket.close() };
}
