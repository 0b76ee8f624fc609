/** Runs the `docker` program of this machine. */

import { spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { sharedLayerFilter } from '../../../protocol/base/formats/image-archive.ts';
import { CommandError } from '../../base/failure.ts';
import type { Io } from '../../base/io.ts';
import { sanitizingFilter } from '../../base/output/harmless.ts';
import { oneLine } from '../../base/output/output.ts';

/** The `docker` program is missing, or cannot reach an engine. */
export class NoDocker extends Error {}

interface RunOptions {
  args: string[];
  input?: string | undefined;
  /** more variables for the program */
  env?: Record<string, string>;
  /** shows the output to the user while it comes */
  isShown?: boolean;
}

const start = ({ env, cwd }: Io, args: string[], more: RunOptions['env'] = {}) =>
  spawn('docker', args, { cwd, env: { ...env, ...more }, stdio: ['pipe', 'pipe', 'pipe'] });

const lastLine = (text: string): string => oneLine(text.trim().split('\n').at(-1) ?? '');

/** Returns the exit code with the output. Throws NoDocker if the program cannot run. */
export const runDocker = async (
  io: Io,
  { args, input = '', env, isShown = false }: RunOptions,
): Promise<{ code: number; out: string; err: string }> => {
  const child = start(io, args, env);
  const texts = { out: '', err: '' };
  const take = (stream: Readable, name: 'out' | 'err'): void => {
    const filter = sanitizingFilter();
    stream.on('data', (bytes: Buffer) => {
      texts[name] = (texts[name] + bytes.toString()).slice(-100_000);
      if (isShown) io.stderr.write(io.stderr.isTTY ? filter(bytes) : bytes);
    });
  };
  take(child.stdout, 'out');
  take(child.stderr, 'err');
  child.stdin.on('error', () => undefined);
  child.stdin.end(input);
  const code = await new Promise<number>((resolve, reject) => {
    child.once('error', () => reject(new NoDocker('the program `docker` cannot be started')));
    child.once('close', (ended) => resolve(ended ?? 1));
  }).finally(io.onBusy?.());
  return { code, ...texts };
};

/** Like `runDocker`, but throws an error of one line if the program fails. */
export const mustDocker = async (io: Io, options: RunOptions, subject: string): Promise<string> => {
  const { code, out, err } = await runDocker(io, options);
  if (code === 0) return out;
  const message = `${subject}: ${lastLine(err) || lastLine(out) || `docker exited with code ${code}`}`;
  throw new CommandError({ code: 'BAD_SPEC', message });
};

/** True if `docker build` runs buildx. The classic builder refuses the flag `--load`. */
export const hasBuildx = async (io: Io): Promise<boolean> =>
  (await runDocker(io, { args: ['build', '--load', '--help'] })).code === 0;

/** `docker save` writes the OCI format since Docker 25. */
export async function savesOci(io: Io): Promise<boolean> {
  const { out } = await runDocker(io, { args: ['version', '--format', '{{.Server.Version}}'] });
  return Number.parseInt(out, 10) >= 25;
}

/** Streams the archive of an image, without the lowest `shared` of its `layers`. */
export async function* imageArchive(
  io: Io,
  image: string,
  layers: string[],
  shared: number,
): AsyncGenerator<Uint8Array> {
  const filter = sharedLayerFilter(layers, shared);
  for await (const bytes of savedImage(io, image))
    for (const piece of filter(bytes))
      if (piece instanceof Uint8Array) yield piece;
      else for await (const again of savedImage(io, image)) piece.add(again);
}

async function* savedImage(io: Io, image: string): AsyncGenerator<Buffer> {
  const child = start(io, ['save', image]);
  let err = '';
  child.stderr.on('data', (bytes: Buffer) => {
    err = (err + bytes.toString()).slice(-10_000);
  });
  const ended = new Promise<number>((resolve) => {
    child.once('error', () => resolve(1));
    child.once('close', (code) => resolve(code ?? 1));
  });
  try {
    yield* child.stdout;
    if ((await ended) !== 0) throw new Error(lastLine(err) || 'docker save failed');
  } finally {
    child.kill();
  }
}
