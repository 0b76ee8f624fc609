/**
 * Sends many packets at once to a server that answers in the order of the questions, as a server with one
 * thread does.
 */
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { createDnsDeframer, frameDnsMessage } from '../../agent/drivers/dns/framing.ts';

const DEADLINE_MS = 60_000;
const ID_BYTES = 2;

export interface Batches {
  /**
   * Returns each packet's reply, or undefined if none came before the reply to `last`, an ordinary question.
   * It sets all ids; packets too short for one get no reply. Throws when `last` gets none: the server hangs
   * or is gone.
   */
  exchange(packets: Buffer[], last: Buffer): Promise<(Buffer | undefined)[]>;
  close(): void;
}

interface Wire {
  send(packet: Buffer): void;
  hear: (reply: Buffer) => void;
  close(): void;
}

async function openUdp(port: number): Promise<Wire> {
  const socket = createSocket('udp4');
  await new Promise<void>((connected) => socket.connect(port, '127.0.0.1', connected));
  const wire: Wire = { send: (packet) => socket.send(packet), hear: () => {}, close: () => socket.close() };
  socket.on('message', (reply) => wire.hear(reply));
  return wire;
}

async function openTcp(port: number): Promise<Wire> {
  const socket = connect(port, '127.0.0.1').setNoDelay();
  await new Promise<void>((connected) => socket.once('connect', connected));
  const wire: Wire = {
    // A length of zero would end the connection.
    send: (packet) => packet.length > 0 && socket.write(frameDnsMessage(packet)),
    hear: () => {},
    close: () => socket.destroy(),
  };
  socket.on(
    'data',
    createDnsDeframer((reply) => wire.hear(Buffer.from(reply))),
  );
  return wire;
}

export async function openBatches(port: number, transport: 'udp' | 'tcp' = 'udp'): Promise<Batches> {
  const wire = await (transport === 'udp' ? openUdp(port) : openTcp(port));
  return { exchange: (packets, last) => exchange(wire, packets, last), close: wire.close };
}

async function exchange(wire: Wire, packets: Buffer[], last: Buffer): Promise<(Buffer | undefined)[]> {
  const replies = new Array<Buffer | undefined>(packets.length);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const timer = setTimeout(() => reject(new Error('an ordinary question got no answer')), DEADLINE_MS);
  wire.hear = (reply) => {
    const id = reply.readUInt16BE(0);
    if (id < packets.length) replies[id] = reply;
    else if (id === packets.length) resolve();
  };
  for (const [id, packet] of [...packets, last].entries()) {
    if (packet.length >= ID_BYTES) packet.writeUInt16BE(id);
    wire.send(packet);
  }
  await promise.finally(() => clearTimeout(timer));
  return replies;
}
