/** Counts what the real cores of a mesh send, and the processor time that they take. */

import type { Message } from '../../../protocol/base/message.ts';
import { encodeMessage } from '../../../protocol/gossip/validate.ts';
import type { Agent } from '../../../sim/machine/host.ts';
import type { Sent } from '../../../sim/network/fabric.ts';

export interface Usage {
  bytes: number;
  messages: number;
  cpuMs: number;
}

export const createUsage = (): Usage => ({ bytes: 0, messages: 0, cpuMs: 0 });

/** Headers of IP and UDP. */
const DATAGRAM_BYTES = 28;
/** Headers of IP, TCP, Noise and yamux, counted once for a message of any size. */
const FRAME_BYTES = 82;
const CONNECT_BYTES = 60;

/** A flood is passed on thousands of times, and encoded once. */
const sizes = new WeakMap<Message, number>();

function bytesOf(sent: Sent): number {
  if (sent === 'probe') return CONNECT_BYTES;
  if (sent instanceof Uint8Array) return sent.length + DATAGRAM_BYTES;
  const size = sizes.get(sent) ?? encodeMessage(sent).length + FRAME_BYTES;
  sizes.set(sent, size);
  return size;
}

export function countSent(usage: Usage, sent: Sent, copies = 1): void {
  usage.messages += copies;
  usage.bytes += copies * bytesOf(sent);
}

/**
 * Adds the processor time of all that this agent does from now on: its core, its heartbeats and its simulated
 * drivers.
 */
export function countCpu(usage: Usage, agent: Agent): void {
  let isInside = false;
  agent.process.around = (run) => {
    if (isInside) return run();
    isInside = true;
    // The time of the thread alone advances only with the kernel's ticks, which are longer than most calls.
    const before = process.cpuUsage();
    run();
    const { user, system } = process.cpuUsage(before);
    usage.cpuMs += (user + system) / 1_000;
    isInside = false;
  };
}
