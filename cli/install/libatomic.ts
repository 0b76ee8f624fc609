/**
 * Node.js for Linux needs libatomic, which many systems lack. A package has its own beside Node, and its Node
 * looks there first. So no variable is needed, which other programs would inherit.
 */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LIBATOMIC, NODE, processorOf } from './archive.ts';

// Numbers of the ELF format, for 64 bits and little-endian.
const PT_DYNAMIC = 2;
const DT_NULL = 0n;
const DT_STRTAB = 5n;
const DT_STRSZ = 10n;
const DT_RUNPATH = 29n;
const ENTRY_BYTES = 16;

/** An optional symbol that only gprof defines. Nothing misses it, so its name makes room for the path. */
const SPARE_NAME = '\0__gmon_start__\0';

/** Returns the offsets of the entries of the dynamic section. */
function dynamicEntriesOf(elf: Buffer): number[] {
  const numberAt = (offset: number): number => Number(elf.readBigUInt64LE(offset));
  const [first, headerBytes, length] = [numberAt(32), elf.readUInt16LE(54), elf.readUInt16LE(56)];
  const headers = Array.from({ length }, (_, index) => first + index * headerBytes);
  const dynamic = headers.find((header) => elf.readUInt32LE(header) === PT_DYNAMIC);
  if (dynamic === undefined) return [];
  const [start, bytes] = [numberAt(dynamic + 8), numberAt(dynamic + 32)];
  return Array.from({ length: bytes / ENTRY_BYTES }, (_, index) => start + index * ENTRY_BYTES);
}

/**
 * Does what `patchelf --set-rpath '$ORIGIN'` does, since packages are also made on laptops without that tool.
 * Nothing in the file moves: the entry takes one of the free places that the linker has left.
 */
function setRunPath(elf: Buffer): void {
  const entries = dynamicEntriesOf(elf);
  const withTag = (tag: bigint): number[] => entries.filter((entry) => elf.readBigUInt64LE(entry) === tag);
  const numberOf = (tag: bigint): number => {
    const [entry] = withTag(tag);
    return entry === undefined ? 0 : Number(elf.readBigUInt64LE(entry + 8));
  };
  // The table of names is in the first segment, where an address is also an offset in the file.
  const names = elf.subarray(numberOf(DT_STRTAB), numberOf(DT_STRTAB) + numberOf(DT_STRSZ));
  const spare = names.indexOf(SPARE_NAME);
  // One free entry must stay, to end the section.
  const [free, end] = withTag(DT_NULL);
  if (spare < 0 || free === undefined || end === undefined)
    throw new Error('this build of Node.js has no room for the path of its libraries: pin another one');
  names.write('$ORIGIN\0', spare + 1);
  elf.writeBigUInt64LE(DT_RUNPATH, free);
  elf.writeBigUInt64LE(BigInt(spare + 1), free + 8);
}

/**
 * Writes the Node of a package and its library into `folder`. `node` is a build for Linux, and `program` the
 * checkout or installation that has the libraries.
 */
export function writeLinuxNode(node: string, program: string, folder: string): void {
  const elf = readFileSync(node);
  setRunPath(elf);
  mkdirSync(dirname(join(folder, NODE)), { recursive: true });
  writeFileSync(join(folder, NODE), elf, { mode: 0o755 });
  copyFileSync(join(program, `cli/install/libatomic/${processorOf(elf)}.so`), join(folder, LIBATOMIC));
}
