/**
 * Passes other hosts' messages to the loop. Each sender gets a fair share of a turn and a bounded queue, so
 * that a busy sender delays only itself.
 */
import type { HostId } from '../../protocol/base/identity.ts';

export interface Inbox {
  /** Queues a message. If a promise is returned, read no more from this sender until the promise resolves. */
  post(from: HostId, bytes: Uint8Array): Promise<void> | undefined;
  /**
   * Queues a message from a sender that cannot be paused. False: the queue is full and the message is
   * dropped; repair delivers its rows later.
   */
  offer(from: HostId, bytes: Uint8Array): boolean;
  /** Starts the next turn's shares, after the loop has processed the previous shares. */
  turned(): void;
}

/** most bytes and messages of one sender in one turn of the loop */
const SHARE_BYTES = 128 * 1024;
const SHARE_MESSAGES = 64;
/** queue limits for one sender: above the first limit, stop reading; above the second, drop messages */
const WAITING_BYTES = 1024 * 1024;
const MAX_WAITING_BYTES = 8 * 1024 * 1024;
/** memory that a waiting message takes besides its bytes */
const OVERHEAD_BYTES = 200;

interface Sender {
  waiting: Uint8Array[];
  bytes: number;
  /** bytes and messages passed to the loop in this turn */
  givenBytes: number;
  givenMessages: number;
  room: PromiseWithResolvers<void> | undefined;
}

export function createInbox(give: (from: HostId, bytes: Uint8Array) => void): Inbox {
  const senders = new Map<HostId, Sender>();

  const hasShare = ({ givenBytes, givenMessages }: Sender): boolean =>
    givenBytes < SHARE_BYTES && givenMessages < SHARE_MESSAGES;
  const giveOne = (from: HostId, sender: Sender, bytes: Uint8Array): void => {
    sender.givenBytes += bytes.length;
    sender.givenMessages += 1;
    give(from, bytes);
  };
  const senderOf = (from: HostId): Sender => {
    const known = senders.get(from);
    if (known) return known;
    const sender = { waiting: [], bytes: 0, givenBytes: 0, givenMessages: 0, room: undefined };
    senders.set(from, sender);
    return sender;
  };
  const take = (from: HostId, sender: Sender, bytes: Uint8Array): void => {
    if (sender.waiting.length === 0 && hasShare(sender)) return giveOne(from, sender, bytes);
    sender.waiting.push(bytes);
    sender.bytes += bytes.length + OVERHEAD_BYTES;
  };
  const nextTurn = (from: HostId, sender: Sender): void => {
    sender.givenBytes = 0;
    sender.givenMessages = 0;
    let given = 0;
    for (; given < sender.waiting.length && hasShare(sender); given++) {
      const bytes = sender.waiting[given] ?? new Uint8Array(0);
      sender.bytes -= bytes.length + OVERHEAD_BYTES;
      giveOne(from, sender, bytes);
    }
    sender.waiting.splice(0, given);
    if (sender.bytes > WAITING_BYTES) return;
    sender.room?.resolve();
    sender.room = undefined;
    if (given === 0) senders.delete(from);
  };
  return {
    post(from, bytes) {
      const sender = senderOf(from);
      take(from, sender, bytes);
      if (sender.bytes <= WAITING_BYTES) return undefined;
      sender.room ??= Promise.withResolvers();
      return sender.room.promise;
    },
    offer(from, bytes) {
      const sender = senderOf(from);
      if (sender.bytes > MAX_WAITING_BYTES) return false;
      take(from, sender, bytes);
      return true;
    },
    turned() {
      for (const [from, sender] of [...senders]) nextTurn(from, sender);
    },
  };
}
