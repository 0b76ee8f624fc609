import { fstatSync, writeFileSync } from 'node:fs';
import type { Writable } from 'node:stream';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';

/** Makes a stream that leads to a file write all bytes, or fail. Node ignores a short write, so a disk that fills during the last write would silently cut the output. */
export function writeWhole(stream: Writable & { fd: number }): void {
  if (!tryOr(false, () => fstatSync(stream.fd).isFile())) return;
  stream._write = (chunk, _encoding, done) => {
    try {
      writeFileSync(stream.fd, chunk);
    } catch (error) {
      return done(error as Error);
    }
    done();
  };
}
