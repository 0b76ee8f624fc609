/** Writes and reads the file of a package: a tar that both the installer and npm take. */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import type { Versioned } from '../base/process/own-version.ts';

export const PROCESSORS = ['x64', 'arm64'] as const;
export type Processor = (typeof PROCESSORS)[number];

/** Only the packages for Linux can run an agent. `any` has no Node.js either. */
export const TARGETS = ['linux-x64', 'linux-arm64', 'darwin-x64', 'darwin-arm64', 'any'] as const;
export type Target = (typeof TARGETS)[number];

export const packageName = (version: string, target: Target): string => `shoal-${version}-${target}.tgz`;

export const checksumOf = (file: string): string =>
  createHash('sha256').update(readFileSync(file)).digest('hex');

export interface Package extends Versioned {
  file: string;
  processor: Processor;
  sha256: string;
  /** false for a package of 0.8, whose Node needs the library of the host */
  hasLibatomic: boolean;
}

/** files of a program: the source of each by its path in `dist/` */
export type Files = Map<string, string>;

/** Other releases look for this name in a package, so it stays the same for every version of Node. */
export const NODE = 'node_modules/.bin/node.v24';
export const LIBATOMIC = 'node_modules/.bin/libatomic.so.1';
/** The installer and the launcher write these into an installation. */
const NOT_PACKED = /^(\.package$|node_modules\/\.cache\/)/;
/** These files also stand beside `dist/`, where the installer's line and npm look for them. */
const OUTSIDE = ['cli/install/install.sh', 'cli/shoal', 'README.md', 'LICENSE'];
/** values of `e_machine` in the header of a Linux program */
const ELF_MACHINES: Readonly<Record<number, Processor>> = { 62: 'x64', 183: 'arm64' };
const HEADER_BYTES = 20;
/** `host add` makes a package while the user waits, and higher levels take much longer for little gain. */
const GZIP_LEVEL = 3;

export const filesOf = (folder: string): Files =>
  new Map(
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((source): [string, string] => [relative(folder, source), source])
      .filter(([path]) => !NOT_PACKED.test(path)),
  );

/**
 * Names the processor of a Linux program by its first bytes. Undefined: the program is for another system.
 */
export const processorOf = (program: Buffer): Processor | undefined =>
  program.length >= HEADER_BYTES && program.toString('latin1', 0, 4) === '\x7fELF'
    ? ELF_MACHINES[program.readUInt16LE(18)]
    : undefined;

/**
 * All files belong to root and can be read by everybody, whoever makes the package and with whatever umask.
 */
export async function writePackage(files: Files, file: string): Promise<void> {
  const { name, version } = JSON.parse(readFileSync(files.get('package.json') ?? '', 'utf8'));
  const manifest = { name, version, license: 'Apache-2.0', bin: { shoal: 'cli/shoal' } };
  const tar = pack();
  const written = pipeline(tar, createGzip({ level: GZIP_LEVEL }), createWriteStream(file));
  const add = (path: string, content: Buffer, mode: number): Promise<void> =>
    new Promise((resolve, reject) => {
      const header = { name: `package/${path}`, size: content.length, mode };
      tar.entry(header, (error) => (error ? reject(error) : resolve())).end(content);
    });
  const addFile = (path: string, source = ''): Promise<void> =>
    add(path, readFileSync(source), path.endsWith(NODE) || statSync(source).mode & 0o100 ? 0o755 : 0o644);
  const fill = async (): Promise<void> => {
    await add('package.json', Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`), 0o644);
    for (const path of OUTSIDE) await addFile(path, files.get(path));
    for (const [path, source] of files) await addFile(`dist/${path}`, source);
    tar.finalize();
  };
  await Promise.all([written, fill()]);
}

/** Reads the whole file, so that damage shows before any host gets it. Throws an Error with the reason. */
export async function readPackage(file: string): Promise<Package> {
  const manifest = 'package/dist/package.json';
  const node = `package/dist/${NODE}`;
  const libatomic = `package/dist/${LIBATOMIC}`;
  const starts = new Map<string, Buffer>();
  const keepStart = (name: string, chunk: Uint8Array): void => {
    const start = starts.get(name) ?? Buffer.alloc(0);
    if (start.length < 65_536) starts.set(name, Buffer.concat([start, chunk]));
  };
  const entries = extract().on('entry', ({ name }, content, next) => {
    if ([manifest, node, libatomic].includes(name))
      content.on('data', (chunk) => keepStart(name, chunk as Uint8Array));
    content
      .on('error', () => undefined)
      .on('end', () => next())
      .resume();
  });
  const hash = createHash('sha256');
  const source = createReadStream(file).on('data', (chunk) => hash.update(chunk));
  await pipeline(source, createGunzip(), entries).catch((error) => {
    if (error.code === 'ENOENT') throw new Error('there is no such file');
    throw new Error(error.syscall ? `it cannot be read (${error.code})` : 'it is damaged, or not a package');
  });
  const { name, version, build } = JSON.parse(String(starts.get(manifest) ?? '{}'));
  if (name !== 'shoal') throw new Error('it is not a shoal package');
  const processor = processorOf(starts.get(node) ?? Buffer.alloc(0));
  if (!processor) throw new Error('it does not include Node.js for Linux');
  return { file, version, build, processor, sha256: hash.digest('hex'), hasLibatomic: starts.has(libatomic) };
}
