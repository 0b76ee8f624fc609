/** Asks with dig and raw sockets, and plays an upstream that answers by the name it is asked for. */
import { execFile, execFileSync } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { promisify } from 'node:util';
import { type Decoded, decode, encode } from 'dns-packet';
import { createDnsDeframer, frameDnsMessage } from '../../agent/drivers/dns/framing.ts';

export const digMissing = (() => {
  try {
    execFileSync('dig', ['-v'], { stdio: 'ignore' });
    return false;
  } catch {
    return true;
  }
})();

const run = promisify(execFile);
/** After this pause no more replies are expected. */
const QUIET_MS = 500;

/** Returns what dig prints for `words`, which are separated by spaces. */
export async function dig(port: number, words: string): Promise<string> {
  const options = ['+tries=1', '+time=60', ...words.split(' ')];
  const { stdout } = await run('dig', ['@127.0.0.1', '-p', `${port}`, ...options]).catch((error) => error);
  return stdout;
}

/**
 * Asks over UDP. `from`: the address of this machine to ask from. `againMs`: repeats the question, as
 * resolvers do.
 */
export async function askUdp(
  port: number,
  packet: Uint8Array,
  deadlineMs = 60_000,
  from = '127.0.0.1',
  againMs?: number,
): Promise<Decoded> {
  const socket = createSocket('udp4');
  const { promise, resolve, reject } = Promise.withResolvers<Decoded>();
  const timer = setTimeout(
    () => reject(new Error(`no answer from port ${port} in ${deadlineMs} ms`)),
    deadlineMs,
  );
  socket.on('error', reject);
  socket.on('message', (reply) => resolve(decode(reply)));
  let again: NodeJS.Timeout | undefined;
  const ask = (): void => {
    socket.send(packet);
    if (againMs !== undefined) again = setTimeout(ask, againMs);
  };
  socket.bind(0, from, () => socket.connect(port, '127.0.0.1', ask));
  return promise.finally(() => {
    clearTimeout(timer);
    clearTimeout(again);
    socket.close();
  });
}

/** Sends the same question `count` times as fast as it can, and counts the replies until no more come. */
export async function countReplies(port: number, packet: Uint8Array, count: number) {
  const counts = { whole: 0, truncated: 0, seconds: 0 };
  const startMs = performance.now();
  const { promise, resolve } = Promise.withResolvers<void>();
  const socket = createSocket('udp4');
  let timer: NodeJS.Timeout | undefined;
  socket.on('message', (reply) => {
    counts[decode(reply).flag_tc ? 'truncated' : 'whole']++;
    counts.seconds = (performance.now() - startMs) / 1_000;
    timer?.refresh();
  });
  await new Promise<void>((connected) => socket.connect(port, '127.0.0.1', connected));
  for (let i = 0; i < count; i++) await new Promise((sent) => socket.send(packet, sent));
  // On a busy machine, the sending alone may take longer than the quiet time.
  // A stalled server is quiet too, so the count goes on until its limit has shown.
  const mayEnd = (): boolean => counts.truncated > 0 || performance.now() - startMs > 60_000;
  timer = setTimeout(() => (mayEnd() ? resolve() : timer?.refresh()), QUIET_MS);
  await promise.finally(() => socket.close());
  return counts;
}

/**
 * Writes the chunks one by one. Resolves with the replies once `count` have come or the server has closed the
 * connection.
 */
export async function askTcp(port: number, chunks: Uint8Array[], count: number): Promise<Decoded[]> {
  const replies: Decoded[] = [];
  const { promise, resolve, reject } = Promise.withResolvers<Decoded[]>();
  const socket = connect(port, '127.0.0.1', async () => {
    socket.setNoDelay(true);
    for (const chunk of chunks) await new Promise<void>((written) => socket.write(chunk, () => written()));
  });
  const take = createDnsDeframer((reply) => replies.push(decode(reply)) === count && resolve(replies));
  socket.on('data', take);
  socket.on('close', () => resolve(replies));
  socket.on('error', reject);
  return promise.finally(() => socket.destroy());
}

export interface Upstream {
  port: number;
  /** `udp ok.example.com` for each question that came */
  asked: string[];
  /** true: it answers nothing from now on */
  isDead: boolean;
  /** may be called more than once */
  close(): void;
}

/**
 * Answers 192.0.2.1 for 60 s to every name, except names that begin with: `silent` (no answer), `refused`,
 * `lying` (first a reply with a wrong id, then one to another question), `long` (truncated over UDP, 30
 * addresses over TCP), `cut` (without its last bytes over UDP), `none` (no such name, for 5 s), `zero` (for 0
 * s), `old` (does not understand EDNS).
 */
export async function startUpstream({ hasTcp = true } = {}): Promise<Upstream> {
  const asked: string[] = [];
  const tcp = createServer((socket) => {
    const take = createDnsDeframer((packet) => {
      for (const reply of repliesTo(packet, 'tcp', asked)) socket.write(frameDnsMessage(reply));
    });
    socket.on('data', take).on('error', () => {});
  });
  const { udp, port } = await bindBoth(tcp);
  udp.on('message', (packet, { port, address }) => {
    const replies = repliesTo(packet, 'udp', asked);
    for (const reply of upstream.isDead ? [] : replies) udp.send(reply, port, address);
  });
  if (!hasTcp) tcp.close();
  let isOpen = true;
  const close = () => {
    if (isOpen) udp.close();
    if (isOpen && hasTcp) tcp.close();
    isOpen = false;
  };
  const upstream: Upstream = { port, asked, close, isDead: false };
  return upstream;
}

/** Binds the same port for TCP and UDP. A port that is free for one may be taken for the other. */
async function bindBoth(tcp: Server): Promise<{ udp: Socket; port: number }> {
  for (;;) {
    const udp = createSocket('udp4').bind(0, '127.0.0.1');
    await once(udp, 'listening');
    const { port } = udp.address();
    try {
      await once(tcp.listen(port, '127.0.0.1'), 'listening');
      return { udp, port };
    } catch {
      udp.close();
    }
  }
}

function repliesTo(packet: Buffer, transport: 'udp' | 'tcp', asked: string[]): Buffer[] {
  const { id, questions, additionals } = decode(packet);
  const question = questions[0]!;
  asked.push(`${transport} ${question.name}`);
  const address = (data: string) => ({ type: 'A', name: question.name, ttl: 60, data });
  const reply = (over: object) =>
    encode({ type: 'response', id, flags: 0x0180, questions, answers: [address('192.0.2.1')], ...over });
  switch (question.name.toLowerCase().split('.')[0]) {
    case 'silent':
      return [];
    case 'none': {
      const soa = { mname: 'ns.example.com', rname: 'x.example.com', minimum: 5 };
      return [
        reply({
          flags: 0x0183,
          answers: [],
          authorities: [{ type: 'SOA', name: 'example.com', ttl: 60, data: soa }],
        }),
      ];
    }
    case 'zero':
      return [reply({ answers: [{ ...address('192.0.2.1'), ttl: 0 }] })];
    case 'old':
      return [additionals.length > 0 ? reply({ flags: 0x0181, answers: [] }) : reply({})];
    case 'refused':
      return [reply({ flags: 0x0185, answers: [] })];
    case 'lying': {
      const other = [{ ...question, name: 'other.example.com' }];
      const forged = [address('203.0.113.66')];
      return [
        reply({ id: id ^ 1, answers: forged }),
        reply({ questions: other, answers: forged }),
        reply({}),
      ];
    }
    case 'long':
      if (transport === 'udp') return [reply({ flags: 0x0380, answers: [] })];
      return [reply({ answers: Array.from({ length: 30 }, (_, i) => address(`192.0.2.${i}`)) })];
    case 'cut': {
      const whole = reply({});
      return [transport === 'udp' ? whole.subarray(0, -3) : whole];
    }
    default:
      return [reply({})];
  }
}
