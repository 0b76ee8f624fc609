/** Joins two streams into one. Node accepts such a pair, but its types only declare that of web streams. */
import { Duplex, type Readable, type Writable } from 'node:stream';

export const duplexOf = (readable: Readable, writable: Writable): Duplex =>
  // @ts-expect-error The declaration of `Duplex.from` lacks this documented form.
  Duplex.from({ readable, writable });
