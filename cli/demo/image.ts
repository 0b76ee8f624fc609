/**
 * Makes the image of the sample service: this machine's Node, its shared libraries and the server's script.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { DEMO_IMAGE_LABEL } from '../../protocol/base/formats/labels.ts';
import { callDocker, type Docker } from './docker.ts';

export const IMAGE = 'shoal-demo:latest';
const SERVER = join(import.meta.dirname, 'server.mjs');
const IMPORT_MS = 300_000;

/**
 * Builds the image unless the engine has one with the same content, and returns which of the two happened.
 */
export const ensureImage = async (docker: Docker): Promise<'found' | 'made'> => {
  const recipe = recipeOf();
  const held = await callDocker(docker, 'GET', `/images/${IMAGE}/json`);
  if (held.status === 200 && labelOf(held.text) === recipe) return 'found';
  const changes = [
    `LABEL ${DEMO_IMAGE_LABEL}=${recipe}`,
    'ENV PATH=/bin',
    `ENV ${libraryPathOf(librariesOf(process.execPath))}`,
    'WORKDIR /demo',
  ];
  const query = new URLSearchParams({ fromSrc: '-', repo: IMAGE.split(':')[0]!, tag: IMAGE.split(':')[1]! });
  for (const change of changes) query.append('changes', change);
  const { status, text } = await callDocker(docker, 'POST', `/images/create?${query}`, {
    body: Readable.from(archive(contents())),
    deadlineMs: IMPORT_MS,
  });
  const failure = /"(?:error|message)":"([^"]*)"/.exec(text)?.[1];
  if (status !== 200 || failure !== undefined) {
    throw new Error(`Docker at ${docker.url} did not import the image ${IMAGE}: ${failure ?? text.trim()}`);
  }
  return 'made';
};

/** Digest of everything that goes into the image. */
const recipeOf = (): string =>
  createHash('sha256').update(process.version).update(readFileSync(SERVER)).digest('hex').slice(0, 16);

const labelOf = (image: string): string | undefined => {
  const { Config }: { Config?: { Labels?: Record<string, string> | null } | null } = JSON.parse(image);
  return Config?.Labels?.[DEMO_IMAGE_LABEL];
};

const contents = (): Packed[] => {
  const node = realpathSync(process.execPath);
  const libraries = librariesOf(node).map((path) => ({
    path: path.slice(1),
    source: realpathSync(path),
    mode: 0o755,
  }));
  const script = { path: 'demo/server.mjs', source: SERVER, mode: 0o644 };
  return [{ path: 'bin/node', source: node, mode: 0o755 }, ...libraries, script];
};

/**
 * Reads lines of `ldd` such as `libm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x...)`; the loader has only
 * its path.
 */
const librariesOf = (program: string): string[] => {
  const printed = execFileSync('ldd', [program], { encoding: 'utf8' });
  return [...printed.matchAll(/(?:=>\s+|^\s+)(\/\S+)\s+\(0x/gm)].map(([, path]) => path!);
};

/** An image has no `ld.so.cache`, so its loader needs this variable to find libraries in unusual folders. */
export const libraryPathOf = (libraries: readonly string[]): string =>
  `LD_LIBRARY_PATH=${[...new Set(libraries.map(dirname))].join(':')}`;

interface Packed {
  /** path in the archive, without a leading slash; at most 100 bytes */
  path: string;
  /** path on this machine */
  source: string;
  mode: number;
}

const BLOCK = 512;

/**
 * Makes a tar archive (ustar) of a few files while it is read. It needs neither space on the disk nor a tar
 * command.
 */
async function* archive(files: readonly Packed[]): AsyncGenerator<Uint8Array> {
  for (const { path, source, mode } of files) {
    const { size } = statSync(source);
    yield header(path, mode, size);
    yield* createReadStream(source, { highWaterMark: 1 << 20, end: Math.max(0, size - 1) });
    yield Buffer.alloc((BLOCK - (size % BLOCK)) % BLOCK);
  }
  yield Buffer.alloc(2 * BLOCK);
}

const header = (path: string, mode: number, size: number): Buffer => {
  if (Buffer.byteLength(path) > 100) throw new Error(`${path} is too long for an archive's header`);
  const block = Buffer.alloc(BLOCK);
  const octal = (value: number, at: number, length: number): void => {
    block.write(value.toString(8).padStart(length - 1, '0'), at);
  };
  block.write(path, 0);
  octal(mode, 100, 8);
  octal(0, 108, 8);
  octal(0, 116, 8);
  octal(size, 124, 12);
  octal(0, 136, 12);
  block.write('0', 156);
  block.write('ustar\x0000', 257);
  // The checksum counts its own field as spaces.
  block.fill(' ', 148, 156);
  octal(
    block.reduce((sum, byte) => sum + byte, 0),
    148,
    7,
  );
  return block;
};
