/** Follows a log file that its writer replaces when it is full. */
import { type FileHandle, open, stat } from 'node:fs/promises';

const CHUNK_BYTES = 65_536;

/**
 * Returns a function that passes each new line to `take`. Lines that were there at its first call come with
 * `isOld`. Calls must not overlap.
 */
export function createLogTail(path: string, take: (line: string, isOld: boolean) => void) {
  let file: { handle: FileHandle; inode: number; position: number } | null = null;
  let [rest, isOld] = ['', true];

  async function readToEnd(held: NonNullable<typeof file>): Promise<void> {
    const { size } = await held.handle.stat();
    if (size < held.position) held.position = 0;
    while (held.position < size) {
      const bytes = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, size - held.position));
      const { bytesRead } = await held.handle.read(bytes, 0, bytes.length, held.position);
      if (bytesRead === 0) return;
      held.position += bytesRead;
      const lines = (rest + bytes.toString('latin1', 0, bytesRead)).split('\n');
      rest = (lines.pop() ?? '').slice(0, CHUNK_BYTES);
      for (const line of lines) take(line, isOld);
    }
  }

  async function close(): Promise<void> {
    const held = file;
    [file, rest] = [null, ''];
    await held?.handle.close();
  }

  async function read(): Promise<void> {
    const inode = (await stat(path).catch(() => null))?.ino;
    if (file) await readToEnd(file);
    if (inode !== file?.inode) {
      await close();
      file = inode === undefined ? null : { handle: await open(path), inode, position: 0 };
      if (file) await readToEnd(file);
    }
    isOld = false;
  }

  return { read, close };
}
