/** `npm run release [-- FOLDER] [--only x64|arm64]`: makes the packages for Linux, each with a file for `sha256sum --check`. */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { PROCESSORS, type Processor, readPackage } from './archive.ts';
import { makePackage, programOf } from './make.ts';

const USAGE = 'usage: npm run release -- [FOLDER] [--only x64|arm64]';
const ROOT = join(import.meta.dirname, '../..');

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function readArguments(): { folder: string; processors: Processor[] } {
  const options = { only: { type: 'string' } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true, strict: false });
  const { only, ...unknown } = values;
  const processors = PROCESSORS.filter((processor) => processor === (only ?? processor));
  if (processors.length === 0 || positionals.length > 1 || Object.keys(unknown).length > 0)
    throw new Error(USAGE);
  return { folder: resolve(process.env.INIT_CWD ?? '.', positionals[0] ?? '.'), processors };
}

/** A package is made in a folder of its own first, so that a failure leaves no half file under its name. */
function makeWorkFolder(folder: string): string {
  try {
    mkdirSync(folder, { recursive: true });
    return mkdtempSync(join(folder, '.release-'));
  } catch (error) {
    throw new Error(`cannot write to ${folder} (${Object(error).code}): choose another folder`);
  }
}

async function release(processor: Processor, work: string, folder: string): Promise<void> {
  const made = await makePackage(await programOf(ROOT, work), processor, work);
  const { version, build, sha256 } = await readPackage(made);
  const name = `shoal-${version}-linux-${processor}.tgz`;
  renameSync(made, join(folder, name));
  writeFileSync(join(folder, `${name}.sha256`), `${sha256}  ${name}\n`);
  say(`shoal ${version} (${build}): ${join(folder, name)}, with its checksum in ${name}.sha256`);
  if (build?.includes('+')) say('note: this build has uncommitted changes or no git history');
}

try {
  const { folder, processors } = readArguments();
  const work = makeWorkFolder(folder);
  process.once('exit', () => rmSync(work, { recursive: true, force: true }));
  process.on('SIGINT', () => process.exit(130));
  for (const processor of processors) await release(processor, work, folder);
} catch (error) {
  process.stderr.write(`npm run release: ${Object(error).message}\n`);
  process.exitCode = 1;
}
