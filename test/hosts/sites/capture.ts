// Records the line between the sites, as the provider could.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { HEAL_MS, must, until } from '../run.ts';
import { load } from '../state.ts';
import { pidOf, shIn } from './boxes.ts';
import { prefixesOf } from './layout.ts';
import { homeAddressOf } from './wiring.ts';

export interface Capture {
  /** one line for each packet: `IP 198.51.100.1.40112 > 203.0.113.1.7949: UDP, length 96` */
  packets: string[];
  /** all packets in full, as a pcap file */
  bytes: Buffer;
}

export async function captureLine(bedName: string, action: () => Promise<unknown>): Promise<Capture> {
  const enter = ['--net', '--target', `${pidOf(bedName, 'internet')}`];
  const flags = ['-i', 'line', '-U', '-B', '32768', '-w', '-', 'ip'];
  const tcpdump = spawn('nsenter', [...enter, 'tcpdump', ...flags], { stdio: ['ignore', 'pipe', 'ignore'] });
  const closed = once(tcpdump, 'close');
  const chunks: Buffer[] = [];
  tcpdump.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
  /** Waits until tcpdump has written all packets up to now. */
  const catchUp = async (): Promise<void> => {
    const mark = randomUUID();
    const from = chunks.length;
    await until('tcpdump reads the line', HEAL_MS, async () => {
      await shIn(bedName, 'internet', `bash -c 'echo ${mark} >/dev/udp/${homeAddressOf(load(bedName))}/9'`);
      return Buffer.concat(chunks.slice(from)).includes(mark);
    });
  };
  try {
    await catchUp();
    await action();
    await catchUp();
  } finally {
    tcpdump.kill();
    await closed;
  }
  const bytes = Buffer.concat(chunks);
  const withoutMarks = `not host ${prefixesOf(load(bedName)).line}.254`;
  const listed = await must(['tcpdump', '-nqt', '-r', '-', withoutMarks], { input: bytes });
  return { packets: listed.split('\n').filter(Boolean), bytes };
}
