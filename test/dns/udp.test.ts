/**
 * The UDP socket, with many datagrams by one system call and with one each: every client gets its own reply.
 */
import { createSocket, type Socket } from 'node:dgram';
import koffi from 'koffi';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { createDatagramBatcher } from '../../agent/drivers/dns/batch.ts';
import { IPV4_FAMILY, toSockaddr } from '../../agent/drivers/dns/datagrams.ts';
import type { DnsResponder } from '../../agent/drivers/dns/respond.ts';
import { listenDnsUdp } from '../../agent/drivers/dns/udp.ts';

const ADDRESS = '127.0.0.1';
const FAR = '198.51.100.1';
const batch = await createDatagramBatcher();
/** The `send` that a server gets for each packet. */
type Sent = Parameters<DnsResponder>[3];
const open: Socket[] = [];
afterEach(() => {
  for (const socket of open.splice(0)) socket.close();
});

/** Opens a socket that keeps the replies as text. */
async function client(): Promise<{ socket: Socket; heard: string[] }> {
  // Send at once instead of in a later turn of the loop.
  const socket = createSocket({ type: 'udp4', lookup: (host, _options, found) => found(null, host, 4) });
  open.push(socket);
  const heard: string[] = [];
  socket.on('message', (reply) => heard.push(String(reply)));
  await new Promise<void>((bound) => socket.bind(0, ADDRESS, bound));
  return { socket, heard };
}

/** Sends a datagram with a false address that a socket at 127.0.0.1 cannot send to. Only root may do so. */
function forge(port: number, text: string): void {
  const libc = koffi.load(null);
  const SOCK_RAW = 3;
  const IPPROTO_RAW = 255;
  const raw = libc.func('int socket(int, int, int)')(IPV4_FAMILY, SOCK_RAW, IPPROTO_RAW);
  const packet = Buffer.from(
    `4500000000000000401100007fffffff7f000001${'0'.repeat(16)}${Buffer.from(text).toString('hex')}`,
    'hex',
  );
  packet.set(FAR.split('.').map(Number), 12);
  packet.writeUInt16BE(4_000, 20);
  packet.writeUInt16BE(port, 22);
  packet.writeUInt16BE(packet.length - 20, 24);
  const to = toSockaddr({ address: ADDRESS, port });
  const sendto = libc.func('int sendto(int, uint8_t *, size_t, int, uint8_t *, unsigned int)');
  expect(sendto(raw, packet, packet.length, 0, to, to.length)).toBe(packet.length);
  libc.func('int close(int)')(raw);
}

test('this machine takes many datagrams at once if there is a binary for it', () => {
  expect(batch !== undefined).toBe(process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch));
});

describe.each([
  ['one system call for many datagrams', batch],
  ['one system call for each datagram', undefined],
])('%s', (_name, way) => {
  const serve = async (respond: DnsResponder): Promise<number> => {
    const socket = await listenDnsUdp({ address: ADDRESS, port: 0 }, respond, way);
    open.push(socket);
    return socket.address().port;
  };

  test('many clients at once get their own answers, at once or later', async () => {
    const port = await serve((packet, _transport, from, send) => {
      const reply = Buffer.from(`${from} ${packet}`);
      if (packet.at(-1)! % 2 === 0) send(reply);
      else setImmediate(send, reply);
    });
    const clients = await Promise.all([client(), client()]);
    const expected = clients.map((_, who) => Array.from({ length: 100 }, (_, i) => `${who}-${i}`));
    // All datagrams wait at the socket before the first is read.
    for (let i = 0; i < 100; i++)
      clients.forEach(({ socket }, who) => {
        socket.send(expected[who]![i]!, port, ADDRESS);
      });
    const sorted = (texts: string[]): string[] => texts.toSorted();
    await expect
      .poll(() => clients.map(({ heard }) => sorted(heard)))
      .toEqual(expected.map((texts) => sorted(texts.map((text) => `${ADDRESS} ${text}`))));
  });

  test('the memory of a reply can be used for the next one', async () => {
    const memory = Buffer.alloc(2);
    const port = await serve((packet, _transport, _from, send) => {
      packet.copy(memory);
      expect(send(memory)).toBe(false);
    });
    const { socket, heard } = await client();
    const all = Array.from({ length: 90 }, (_, i) => `${i + 10}`);
    for (const text of all) socket.send(text, port, ADDRESS);
    await expect.poll(() => heard.toSorted()).toEqual(all);
  });

  test('a reply that is too long for the batch is sent all the same', async () => {
    const port = await serve((packet, _transport, _from, send) => send(Buffer.alloc(4_000, packet)));
    const { socket, heard } = await client();
    for (const letter of ['a', 'b', 'c']) socket.send(letter, port, ADDRESS);
    await expect.poll(() => heard.toSorted()).toEqual(['a', 'b', 'c'].map((one) => one.repeat(4_000)));
  });

  test.skipIf(process.getuid?.() !== 0)(
    'a client that cannot be reached does not delay the others',
    async () => {
      const taken: string[] = [];
      const port = await serve((packet, _transport, from, send) => {
        taken.push(from);
        send(packet);
      });
      const { socket, heard } = await client();
      socket.send('a', port, ADDRESS);
      socket.send('b', port, ADDRESS);
      forge(port, 'x');
      socket.send('c', port, ADDRESS);
      socket.send('d', port, ADDRESS);
      await expect.poll(() => heard.toSorted()).toEqual(['a', 'b', 'c', 'd']);
      expect(taken).toContain(FAR);
    },
  );

  test('no other program can bind the same port', async () => {
    const port = await serve(() => {});
    const other = createSocket({ type: 'udp4', reuseAddr: true });
    open.push(other);
    const refused = new Promise((resolve) => other.once('error', resolve));
    other.bind(port, ADDRESS);
    expect(await refused).toMatchObject({ code: 'EADDRINUSE' });
  });

  test('a taken port gives its error code', async () => {
    const port = await serve(() => {});
    await expect(listenDnsUdp({ address: ADDRESS, port }, () => {}, way)).rejects.toMatchObject({
      code: 'EADDRINUSE',
    });
  });
});

test('while the kernel takes no replies, the first waiting one keeps its memory and the others are copied', async () => {
  let send: Sent | undefined;
  const socket = await listenDnsUdp({ address: ADDRESS, port: 0 }, (...given) => {
    send = given[3];
  });
  open.push(socket);
  const { socket: from } = await client();
  from.send('a', socket.address().port, ADDRESS);
  await expect.poll(() => send).toBeDefined();
  const reply = Buffer.from('b');
  const waiting = vi.spyOn(socket, 'getSendQueueCount').mockReturnValue(1);
  const sent = vi.spyOn(socket, 'send');
  expect([send?.(reply), send?.(reply)]).toEqual([true, false]);
  expect(sent.mock.calls.map(([bytes]) => (bytes as unknown) === reply)).toEqual([true, false]);
  waiting.mockReturnValue(1_024);
  send?.(reply);
  expect(sent).toHaveBeenCalledTimes(2);
});

test('an answer after the end of its socket is dropped', async () => {
  let send: Sent | undefined;
  const socket = await listenDnsUdp({ address: ADDRESS, port: 0 }, (...given) => {
    send = given[3];
  });
  const { socket: from } = await client();
  from.send('a', socket.address().port, ADDRESS);
  await expect.poll(() => send).toBeDefined();
  socket.close();
  expect(send?.(Buffer.from('b'))).toBe(false);
});
