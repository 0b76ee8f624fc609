/**
 * Renames the files of a tar while it is passed on: the first entry, a file or a folder, gets a new name.
 * Only names change, so sizes over 8 GiB and names that are not UTF-8 stay exact.
 */
import { PassThrough, pipeline, Readable } from 'node:stream';
import { paddedTarSize, TAR_BLOCK_BYTES } from '../../../protocol/base/formats/tar.ts';
import { type Entry, headersOf, type ReadBytes, readEntry } from './tar-headers.ts';

const bare = (name: string): string => name.replace(/^(\.?\/)+|\/+$/g, '').replace(/^\.$/, '');

/** Returns a function that reads at most so many bytes, and throws if the tar has ended. */
function readerOf(chunks: AsyncIterator<Buffer>): ReadBytes {
  let rest: Buffer = Buffer.alloc(0);
  return async (most) => {
    while (rest.length === 0) {
      const { done, value } = await chunks.next();
      if (done) throw new Error('the tar archive is truncated');
      rest = value;
    }
    const taken = rest.subarray(0, most);
    rest = rest.subarray(taken.length);
    return taken;
  };
}

async function* renamed(tar: Readable, name: string, packed?: string): AsyncGenerator<Buffer> {
  const chunks = tar.iterator({ destroyOnReturn: false });
  const take = readerOf(chunks);
  let root: string | undefined;
  const under = (old: string): string => {
    const path = bare(old);
    if (root && path !== root && !path.startsWith(`${root}/`))
      throw new Error(
        `the tar has the entry ${JSON.stringify(path)}, which is not in ${JSON.stringify(root)}`,
      );
    const inside = root ? path.slice(root.length + 1) : path;
    return [name, inside].filter((part) => part !== '').join('/');
  };
  for (let entry = await readEntry(take); entry; entry = await readEntry(take)) {
    // macOS puts the attributes of a file before it, and Docker refuses them in any form.
    const isAttributes = packed !== undefined && root === undefined && bare(entry.name) === `._${packed}`;
    if (!isAttributes) root ??= bare(entry.name);
    const records = new Map([...entry.records].filter(([key]) => !key.includes('.xattr.com.apple.')));
    const link = entry.isHardLink ? under(entry.link) : entry.link;
    const moved: Entry = { ...entry, name: isAttributes ? '' : under(entry.name), link, records };
    if (moved.name !== '') yield headersOf(moved);
    for (let left = paddedTarSize(entry.size); left > 0;) {
      const content = await take(left);
      left -= content.length;
      if (moved.name !== '') yield content;
    }
  }
  // Read the padding after the last entry, so that the writer of the tar can end.
  for await (const _ of chunks);
  yield Buffer.alloc(2 * TAR_BLOCK_BYTES);
}

const asBytes = (name: string): string => Buffer.from(name).toString('latin1');

/**
 * `name`: new name of the first entry; null drops the folder and keeps its contents. `packed`: its present
 * name, if this machine has packed it. Fails when `tar` breaks off, or has an entry outside the first one.
 */
export const rebase = (tar: Readable, name: string | null, packed?: string): Readable => {
  // Begin to read at once: Node drops the unread output of a program that has ended.
  const held = pipeline(tar, new PassThrough(), () => undefined);
  return Readable.from(renamed(held, asBytes(name ?? ''), packed && asBytes(packed)), { objectMode: false });
};
