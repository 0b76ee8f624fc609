// Reads the packets on a bed's bridge, as somebody between the hosts could.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import type { Bed } from './bed.ts';
import { bridgeOf, gatewayOf } from './network.ts';
import type { Placed } from './reach.ts';
import { HEAL_MS, until } from './run.ts';
import { load } from './state.ts';

/** The port of the discard service, to which the ends of a recording are sent. */
const DISCARD = 9;

/**
 * Counts the packets that contain a text while an action runs. Packets of the machine itself, the clients'
 * place, do not count.
 */
export async function countOnWire(bed: Bed, text: string, action: () => Promise<unknown>): Promise<number> {
  const { subnet } = load(bed.name);
  const filter = `not host ${gatewayOf(subnet)} or udp port ${DISCARD}`;
  const flags = ['-i', bridgeOf(subnet), '-n', '-l', '-A', '-q', '-B', '32768'];
  const tcpdump = spawn('tcpdump', [...flags, filter], { stdio: ['ignore', 'pipe', 'ignore'] });
  const socket = createSocket('udp4');
  let [count, begun, end, isEndSeen] = [0, '', randomUUID(), false];
  tcpdump.stdout.setEncoding('latin1').on('data', (more: string) => {
    const lines = (begun + more).split('\n');
    begun = lines.pop() ?? '';
    count += lines.filter((line) => line.includes(text)).length;
    isEndSeen ||= lines.some((line) => line.includes(end));
  });
  /** Waits until tcpdump has printed all packets up to now. */
  const catchUp = async (): Promise<void> => {
    [end, isEndSeen] = [randomUUID(), false];
    await until('tcpdump reads the bridge', HEAL_MS, () => {
      socket.send(end, DISCARD, bed.host(1).address);
      return isEndSeen;
    });
  };
  try {
    await catchUp();
    await action();
    await catchUp();
    return count;
  } finally {
    tcpdump.kill();
    socket.close();
  }
}

/** Sends a mark from each of two web tasks to the other, and counts the packets that show it. */
export function countMarksBetween(bed: Bed, tasks: readonly Placed[]): Promise<number> {
  const mark = 'the-password-of-the-database';
  return countOnWire(bed, mark, async () => {
    for (const [at, { container }] of tasks.entries()) {
      const ask = `printf 'GET /?${mark} HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 ${tasks[1 - at]?.address} 80`;
      await until(`the task on h${container.host} gets an answer`, HEAL_MS, async () =>
        (await bed.docker(container.host, 'exec', container.id, 'sh', '-c', ask)).stdout.includes('HTTP/'),
      );
    }
  });
}
