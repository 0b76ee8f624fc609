/** `npm run release [-- FOLDER]`: makes the package for this machine's platform, and a file for `sha256sum --check`. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { ensureDependencies, ROOT, runMain, SetupError } from '../setup.mjs';

const say = (line) => process.stdout.write(`${line}\n`);

function run(command, ...args) {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd: ROOT, encoding: 'utf8' });
  if (status === 0) return stdout;
  throw new SetupError(`${command} ${args[0]} failed: ${error?.message ?? stderr.trim().split('\n')[0]}`);
}

/** The package is made in a folder of its own first, so that a failure leaves no half file under its name. */
function makeWorkFolder(folder) {
  try {
    mkdirSync(folder, { recursive: true });
    return mkdtempSync(join(folder, '.release-'));
  } catch (error) {
    throw new SetupError(`cannot write to ${folder} (${error.code}): give another folder`);
  }
}

function release(work, folder) {
  run('npm', 'pack', '--loglevel=error', '--pack-destination', work);
  const packed = join(work, readdirSync(work)[0]);
  const { version, build } = JSON.parse(run('tar', '-xzOf', packed, 'package/dist/package.json'));
  const name = `shoal-${version}-${process.platform}-${process.arch}.tgz`;
  const sum = createHash('sha256').update(readFileSync(packed)).digest('hex');
  renameSync(packed, join(folder, name));
  writeFileSync(join(folder, `${name}.sha256`), `${sum}  ${name}\n`);
  say(`shoal ${version} (${build}): ${join(folder, name)}, with its checksum in ${name}.sha256`);
  if (build.includes('+')) say('note: this build has uncommitted changes or no git history');
}

await runMain('npm run release', async () => {
  const [given = '.', ...more] = process.argv.slice(2);
  if (given.startsWith('-') || more.length > 0) throw new SetupError('usage: npm run release [-- FOLDER]');
  if (process.platform !== 'linux') throw new SetupError('hosts run Linux, so make the package on Linux');
  await ensureDependencies(say);
  const folder = resolve(process.env.INIT_CWD ?? '.', given);
  const work = makeWorkFolder(folder);
  try {
    release(work, folder);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return 0;
});
