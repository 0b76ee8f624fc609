/**
 * Makes queries that are nearly right: each part of a message is built separately, and some are wrong. The
 * seed fixes them all.
 */
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { DOMAIN } from '../unit/naming/mesh.ts';

const NAMES = [
  ...[
    'web.shop',
    'web',
    'tasks.web.shop',
    '1.web.shop',
    '_http._tcp.web.shop',
    'db',
    'big',
    'idle.shop',
    'nope',
  ],
  ...['alpha.hosts', 'hosts', '_tcp.web.shop', 'dns-version', '*'],
].map((name) => `${name}.${DOMAIN}`);
const TYPES = [1, 1, 1, 1, 1, 1, 1, 1, 2, 6, 12, 16, 28, 33, 41, 43, 65, 97, 249, 250, 251, 252, 255, 65_280];
const OPT = 41;

export interface Mutator {
  /** returns the next query; the caller sets its id */
  next(): Buffer;
}

/** Makes a mutator. `onlyEdns`: use only records that a query may have. */
export function createMutator(seed: number, { onlyEdns = false } = {}): Mutator {
  const random = createRandom(seed);
  const below = (limit: number): number => randomBelow(random, limit);
  const pick = <T>(all: readonly T[]): T => all[below(all.length)]!;
  /** true one time in `n` */
  const rarely = (n: number): boolean => below(n) === 0;
  const bytes = (most: number): Buffer => Buffer.from(Array.from({ length: below(most) }, () => below(256)));
  const uint16 = (value: number): Buffer => Buffer.of(value >> 8, value & 0xff);

  function name(): Buffer {
    const labels = pick(NAMES).split('.');
    if (rarely(10)) labels.splice(below(labels.length), 1);
    if (rarely(10))
      labels.splice(below(labels.length), 0, pick(['www', 'x'.repeat(1 + below(70)), 'WEB', '\0', 'a.b']));
    if (rarely(50)) labels.unshift(...Array.from({ length: 4 }, () => 'y'.repeat(60)));
    const parts = labels.flatMap((label) => {
      const text = Buffer.from(rarely(4) ? label.toUpperCase() : label, 'latin1');
      return [Buffer.of(rarely(200) ? below(256) : text.length), text];
    });
    const end = rarely(40) ? Buffer.of(0xc0, below(60)) : Buffer.of(0);
    return Buffer.concat([...parts, end]);
  }

  const question = (): Buffer =>
    Buffer.concat([
      name(),
      uint16(rarely(20) ? below(65_536) : pick(TYPES)),
      uint16(rarely(40) ? below(256) : 1),
    ]);

  function option(): Buffer {
    const data = bytes(16);
    return Buffer.concat([uint16(below(20)), uint16(data.length), data]);
  }

  function record(): Buffer {
    const isOpt = onlyEdns || !rarely(4);
    const data = rarely(20) ? bytes(40) : rarely(3) ? option() : Buffer.alloc(0);
    const owner = isOpt && (onlyEdns || !rarely(20)) ? Buffer.of(0) : name();
    const ttl = Buffer.of(rarely(20) ? below(256) : 0, rarely(40) ? below(3) : 0, rarely(2) ? 0x80 : 0, 0);
    const length = uint16(data.length + (rarely(20) ? below(5) - 2 : 0));
    return Buffer.concat([owner, uint16(isOpt ? OPT : pick(TYPES)), uint16(below(5_000)), ttl, length, data]);
  }

  return {
    next() {
      const records = Array.from({ length: pick([0, 0, 0, 1, 1, 1, 1, 2]) }, record);
      const questions = Array.from({ length: rarely(30) ? below(4) : 1 }, question);
      const counts = [questions.length, 0, 0, records.length].map((count) => (rarely(40) ? below(4) : count));
      const flags = rarely(20) ? below(65_536) : pick([0x0100, 0x0000, 0x0110, 0x0120]);
      const message = Buffer.concat([
        uint16(0),
        uint16(flags),
        ...counts.map(uint16),
        ...questions,
        ...records,
      ]);
      if (rarely(15)) message[below(message.length)] = below(256);
      if (rarely(30)) return message.subarray(0, below(message.length));
      return rarely(30) ? Buffer.concat([message, bytes(20)]) : message;
    },
  };
}
