/**
 * The index of a copy: its entries, and the sums of their blocks. Both hosts keep it by applying the same
 * changes. A path is '' for the top folder and else like '/a/b', with one character for each byte.
 */
import { integer, list, object, oneOf, pair, text } from '../../../../protocol/base/wire/shape.ts';
import { blocksInStripe, CHECKSUM_CHARS, type ChangedBlock, changedBlocks, STRIPE_BYTES } from './sums.ts';

export const indexPathShape = text(4_095);

export const indexEntryShape = object({
  /** `link`: a hard link; `node`: a device or a named pipe */
  kind: oneOf('folder', 'file', 'symlink', 'link', 'node'),
  /** the target of a symbolic link, the first path of a hard link, or type and device number of a node */
  target: indexPathShape,
  size: integer(),
  mode: integer(0, 0o7777),
  uid: integer(0, 2 ** 32 - 1),
  gid: integer(0, 2 ** 32 - 1),
  /** nanoseconds */
  mtime: text(30),
  /** names, and values in base64 */
  xattrs: list(pair(text(255), text(90_000)), 10_000),
  /**
   * While the source shows this stamp, the entry is unchanged (rule M1). '': the entry must be read again.
   */
  stamp: text(100),
  /** identifies the source's top folder, if that has data (rule M7) */
  origin: text(100),
});
export type IndexEntry = ReturnType<typeof indexEntryShape>;

/** An entry whose type or target changes is removed and created again. */
export type FileEntryType = Pick<IndexEntry, 'kind' | 'target'>;

export type IndexChange =
  | { kind: 'remove'; path: string }
  | { kind: 'put'; path: string; entry: IndexEntry }
  | { kind: 'stripe'; path: string; stripe: number; sums: string };

export interface IndexNode {
  entry: IndexEntry;
  /** the entries of a folder, by name */
  children?: Map<string, IndexNode>;
  /** the sums of a file, by stripe */
  sums?: Map<number, string>;
  /** only in a sender's index: the last scan found this file with the same stamp */
  isUnchanged?: boolean;
}

export const parentPathOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));
const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** A character beyond one byte would lose its upper half, and could become a slash. */
const isName = (name: string): boolean => !/^\.{0,2}$|[\u0100-\uffff]/.test(name) && !name.includes('\0');

export const isSameEntryType = (one: FileEntryType, other: FileEntryType | undefined): boolean =>
  one.kind === other?.kind && one.target === other.target;

export const BLANK_ENTRY: IndexEntry = {
  kind: 'folder',
  target: '',
  size: 0,
  mode: 0o700,
  uid: 0,
  gid: 0,
  mtime: '0',
  xattrs: [],
  stamp: '',
  origin: '',
};

const unfit = (path: string): Error =>
  new Error(`the change to ${JSON.stringify(path)} does not match the copy`);

export class MirrorIndex {
  /** the key of the sums, in hex */
  readonly key: string;
  readonly top: IndexNode = { entry: BLANK_ENTRY, children: new Map() };

  constructor(key: string) {
    this.key = key;
  }

  get(path: string): IndexNode | undefined {
    const [first, ...names] = path.split('/');
    let node = first === '' ? this.top : undefined;
    for (const name of names) node = node?.children?.get(name);
    return node;
  }

  /**
   * Returns the blocks that the change alters. Throws unless its path leads through folders of the index
   * alone, so that no sender can write outside the copy (rule M8).
   */
  apply(change: IndexChange): ChangedBlock[] {
    const { path } = change;
    const node = this.get(path);
    if (change.kind === 'stripe') {
      const { stripe, sums } = change;
      if (!node?.sums || sums.length > blocksInStripe(node.entry.size, stripe) * CHECKSUM_CHARS)
        throw unfit(path);
      const blocks = changedBlocks(node.entry.size, stripe, node.sums.get(stripe), sums);
      node.sums.set(stripe, sums);
      return blocks;
    }
    if (change.kind === 'remove') {
      if (!node || node === this.top) throw unfit(path);
      this.get(parentPathOf(path))?.children?.delete(nameOf(path));
    } else if (node) update(node, change.entry, path);
    else this.add(path, change.entry);
    return [];
  }

  private add(path: string, entry: IndexEntry): void {
    const siblings = this.get(parentPathOf(path))?.children;
    const name = nameOf(path);
    if (!siblings || !path.startsWith('/') || !isName(name)) throw unfit(path);
    if (entry.kind === 'link' && !this.mayLinkTo(entry.target)) throw unfit(path);
    const node: IndexNode = { entry, isUnchanged: false };
    if (entry.kind === 'folder') node.children = new Map();
    if (entry.kind === 'file') node.sums = new Map();
    siblings.set(name, node);
  }

  mayLinkTo(path: string): boolean {
    return ['file', 'symlink', 'node'].includes(this.get(path)?.entry.kind ?? '');
  }

  /** Yields each folder before its entries, and links last: the order in which they can be made. */
  *walk(isWanted: (node: IndexNode) => boolean = () => true): Generator<[string, IndexNode]> {
    const links: [string, IndexNode][] = [];
    const waiting: [string, IndexNode][] = [['', this.top]];
    for (let next = waiting.pop(); next; next = waiting.pop()) {
      const [path, node] = next;
      if (node.entry.kind === 'link') links.push(next);
      else yield next;
      for (const [name, child] of node.children ?? [])
        if (isWanted(child)) waiting.push([`${path}/${name}`, child]);
    }
    yield* links;
  }

  /** Yields the changes that build this index from nothing. */
  *changes(): Generator<IndexChange> {
    for (const [path, node] of this.walk()) {
      yield { kind: 'put', path, entry: node.entry };
      for (const [stripe, sums] of node.sums ?? []) yield { kind: 'stripe', path, stripe, sums };
    }
  }

  /**
   * Yields the removal of each entry that `wanted` lacks or has with another type. The caller applies each
   * removal before it takes the next.
   */
  *removals(wanted: (path: string) => FileEntryType | undefined): Generator<IndexChange> {
    for (const [path, { entry }] of this.walk(({ isUnchanged }) => !isUnchanged)) {
      const isStale =
        !isSameEntryType(entry, wanted(path)) || (entry.kind === 'link' && !this.get(entry.target));
      if (isStale && this.get(path)) yield { kind: 'remove', path };
    }
  }
}

function update(node: IndexNode, entry: IndexEntry, path: string): void {
  if (!isSameEntryType(node.entry, entry)) throw unfit(path);
  if (node.sums && entry.size < node.entry.size)
    for (const [stripe, sums] of node.sums) {
      if (stripe * STRIPE_BYTES >= entry.size) node.sums.delete(stripe);
      else node.sums.set(stripe, sums.slice(0, blocksInStripe(entry.size, stripe) * CHECKSUM_CHARS));
    }
  node.entry = entry;
}
