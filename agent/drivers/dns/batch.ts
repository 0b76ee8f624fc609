/**
 * Receives and sends many datagrams with one system call each, which halves the cost of an answer. This
 * needs Linux.
 */
import { getSystemErrorName } from 'node:util';
import { MAX_DNS_UDP_BYTES } from '../../../protocol/network/dns/wire.ts';
import { DatagramBuffers, IPV4_FAMILY, MMSGHDR, toSockaddr } from './datagrams.ts';
import type { DnsAddress } from './messages.ts';

/** Most datagrams in one system call. The thread's other sockets wait until the batch is answered. */
const MAX_DATAGRAMS = 32;
/** Longest query, far above any real query. Longer datagrams are truncated. */
const MAX_QUESTION_BYTES = 4 * 1024;

const SOCK_DGRAM = 2;
const SOCK_CLOEXEC = 0o2_000_000;
const MSG_DONTWAIT = 0x40;
const SOL_SOCKET = 1;
const SO_REUSEADDR = 2;
/** the number 0 as a C int */
const OFF = Buffer.alloc(4);

/**
 * Adds a reply to the batch. False: the batch was already sent or the reply is too long, so send the reply
 * separately.
 */
type SendAlong = (reply: Uint8Array) => boolean;

export type DatagramHandler = (packet: Buffer, from: DnsAddress, sendAlong?: SendAlong) => void;

export interface DatagramBatcher {
  /** Opens an IPv4 socket and returns its descriptor. Throws the system's error with its code. */
  open(at: DnsAddress): number;
  /**
   * Clears SO_REUSEADDR, so that no other program can bind the port. Node sets that option on a descriptor
   * that it is given.
   */
  keep(descriptor: number): void;
  /**
   * Takes the datagrams that wait at a socket, up to a limit, and sends the replies together. A packet is
   * valid until `take` returns.
   */
  exchange(descriptor: number, take: DatagramHandler): void;
}

/** Returns undefined if this machine does not support batching. */
export async function createDatagramBatcher(): Promise<DatagramBatcher | undefined> {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return undefined;
  const { default: koffi } = await import('koffi');
  const libc = koffi.load(null);
  const socket = libc.func('int socket(int, int, int)');
  const bind = libc.func('int bind(int, uint8_t *, unsigned int)');
  const setsockopt = libc.func('int setsockopt(int, int, int, uint8_t *, unsigned int)');
  const close = libc.func('int close(int)');
  const recvmmsg = libc.func('int recvmmsg(int, uintptr_t, unsigned int, int, uintptr_t)');
  const sendmmsg = libc.func('int sendmmsg(int, uintptr_t, unsigned int, int)');

  const addressOf = (memory: ArrayBuffer): number => Number(koffi.address(memory));
  const questions = new DatagramBuffers(MAX_DATAGRAMS, MAX_QUESTION_BYTES, addressOf);
  const replies = new DatagramBuffers(MAX_DATAGRAMS, MAX_DNS_UDP_BYTES, addressOf);

  return {
    open(at) {
      const descriptor: number = socket(IPV4_FAMILY, SOCK_DGRAM | SOCK_CLOEXEC, 0);
      const name = toSockaddr(at);
      if (descriptor >= 0 && bind(descriptor, name, name.length) === 0) return descriptor;
      const code = getSystemErrorName(-koffi.errno());
      if (descriptor >= 0) close(descriptor);
      throw Object.assign(new Error(`bind ${code} ${at.address}:${at.port}`), { code, syscall: 'bind' });
    },
    keep: (descriptor) => void setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, OFF, OFF.length),
    exchange(descriptor, take) {
      const received: number = recvmmsg(descriptor, questions.at, MAX_DATAGRAMS, MSG_DONTWAIT, 0);
      let ready = 0;
      for (let i = 0; i < received; i++) {
        let isOpen = true;
        take(questions.data(i), questions.from(i), (reply) => {
          if (!isOpen || reply.length > MAX_DNS_UDP_BYTES) return false;
          replies.put(ready++, reply, questions, i);
          return true;
        });
        isOpen = false;
      }
      // sendmmsg stops at a datagram that cannot be sent, as without a route. Skip that one and send the
      // rest.
      for (let sent = 0; sent < ready;)
        sent += Math.max(
          1,
          sendmmsg(descriptor, replies.at + sent * MMSGHDR.bytes, ready - sent, MSG_DONTWAIT),
        );
    },
  };
}
