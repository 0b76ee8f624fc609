/** The two ends of a call between agents, in virtual time. */
import type { CallStream } from '../../../../agent/drivers/mesh/mesh.ts';
import { type Life, later } from './life.ts';

const WIRE_MS = 2;

function endOf(life: Life, other: () => End) {
  const closed = new AbortController();
  const inbox: (Uint8Array | undefined)[] = [];
  let arrived = Promise.withResolvers<void>();
  let [ends, isBroken] = [0, false];
  const countEnd = (): unknown => ++ends === 2 && closed.abort();
  const end = {
    life,
    take(message?: Uint8Array): void {
      inbox.push(message);
      if (!message) countEnd();
      arrived.resolve();
    },
    break(): void {
      isBroken = !closed.signal.aborted || isBroken;
      closed.abort();
      arrived.resolve();
    },
  };
  const send = (run: (to: End) => void): void => {
    if (!life.isDead) later(other().life, WIRE_MS, () => run(other()));
  };
  const stream: CallStream = {
    closed: closed.signal,
    async read() {
      for (; inbox.length === 0 && !isBroken; arrived = Promise.withResolvers()) await arrived.promise;
      if (isBroken) throw new Error('the connection broke');
      return inbox[0] && inbox.shift();
    },
    async write(message) {
      if (closed.signal.aborted) throw new Error('the connection broke');
      send((to) => to.take(message));
    },
    async end() {
      send((to) => to.take());
      countEnd();
    },
    abort() {
      if (life.isDead) return;
      end.break();
      send((to) => to.break());
    },
  };
  return { ...end, stream };
}

interface End {
  life: Life;
  stream: CallStream;
  take(message?: Uint8Array): void;
  break(): void;
}

export function openCall(caller: Life, called: Life) {
  const ends: [End, End] = [endOf(caller, () => ends[1]), endOf(called, () => ends[0])];
  return {
    streams: [ends[0].stream, ends[1].stream] as const,
    /** The kernel of a killed agent closes its connections. */
    noteDeath(): void {
      if (caller.isDead || called.isDead) for (const end of ends) later(end.life, WIRE_MS, end.break);
    },
  };
}
