/**
 * `npm run release`: makes the files of a release, which are `get.sh` and the packages, each with a file for
 * `sha256sum --check`.
 */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { type Versioned, versionText } from '../base/process/own-version.ts';
import { checksumOf, packageName, TARGETS, type Target } from './archive.ts';
import { getScript, readReleases } from './get-script.ts';
import { makeTarget, programOf } from './make.ts';

const USAGE = `usage: npm run release -- [FOLDER] [--releases URL] [--only ${TARGETS.join('|')}]...`;
const ROOT = join(import.meta.dirname, '../..');

const say = (line: string): void => void process.stdout.write(`${line}\n`);

/** A processor alone stands for its package for Linux. */
function readTarget(name: string | boolean): Target {
  const target = TARGETS.find((one) => one === name || one === `linux-${name}`);
  if (!target) throw new Error(USAGE);
  return target;
}

function readArguments(): { folder: string; targets: readonly Target[]; releases: string } {
  const options = { only: { type: 'string', multiple: true }, releases: { type: 'string' } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true, strict: false });
  const { only, releases, ...unknown } = values;
  if (typeof releases === 'boolean' || positionals.length > 1 || Object.keys(unknown).length > 0)
    throw new Error(USAGE);
  return {
    folder: resolve(process.env.INIT_CWD ?? '.', positionals[0] ?? '.'),
    targets: only?.map(readTarget) ?? TARGETS,
    releases: releases === undefined ? '' : readReleases(releases),
  };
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

/** Writes the address into the program's manifest, and returns its version. */
function markAsRelease(program: string, releases: string): Versioned {
  const file = join(program, 'package.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, `${JSON.stringify({ ...manifest, releases }, null, 2)}\n`);
  return manifest;
}

try {
  const { folder, targets, releases } = readArguments();
  const work = makeWorkFolder(folder);
  process.once('exit', () => rmSync(work, { recursive: true, force: true }));
  process.on('SIGINT', () => process.exit(130));
  const program = await programOf(ROOT, work);
  const made = markAsRelease(program, releases);
  for (const target of targets) {
    const name = packageName(made.version, target);
    const file = join(folder, name);
    renameSync(await makeTarget(program, target, work), file);
    writeFileSync(`${file}.sha256`, `${checksumOf(file)}  ${name}\n`);
    say(`shoal ${versionText(made)}: ${file}, with its checksum in ${name}.sha256`);
  }
  writeFileSync(join(folder, 'get.sh'), getScript(made.version, releases));
  say(
    `${join(folder, 'get.sh')} downloads the packages from ${releases || '$SHOAL_RELEASES'}/download/v${made.version}/`,
  );
  if (made.build?.includes('+')) say('note: this build has uncommitted changes or no git history');
} catch (error) {
  process.stderr.write(`npm run release: ${Object(error).message}\n`);
  process.exitCode = 1;
}
