/**
 * A fingerprint is a digest of everything that a long test file depends on. A recorded pass counts while it
 * is unchanged.
 */
import { createHash } from 'node:crypto';
import { globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { usedBy } from './changed.ts';

const PRODUCT_FOLDERS = ['agent', 'cli', 'protocol', 'examples'];
const SETTINGS = ['package.json', 'package-lock.json', 'vitest.config.ts', 'test/seed.ts'];
/** The variables of the tests that don't change what a test does. */
const NEUTRAL_VARIABLES = ['SHOAL_TEST_LOGS', 'SHOAL_TEST_SKIPS', 'SHOAL_TEST_OUTCOME', 'SHOAL_TEST_RECORD'];

const isTestOrPage = (path: string): boolean => /\.(test\.ts|md)$/.test(path);
const isInstalled = (path: string): boolean => path.includes('node_modules');

/** Lists the files in a folder and below it, except tests and pages. */
function sourcesIn(root: string, folder: string): string[] {
  const paths = globSync(`${folder}/**/{*,.*}`, { cwd: root, exclude: isInstalled });
  return paths.filter((path) => !isTestOrPage(path));
}

/**
 * Lists a test with its helpers. Helpers also run scripts and read data beside them, so their whole folders
 * count.
 */
function filesOfTest(root: string, file: string): string[] {
  const used = [...usedBy(root, file)];
  const helpers = used.filter((path) => /^(test\/[^/]+|sim)\//.test(path));
  const folders = new Set(helpers.map((path) => dirname(path)));
  return [...used, ...[...folders].flatMap((folder) => sourcesIn(root, folder))];
}

function digestOf(root: string, paths: readonly string[]): string {
  const digest = createHash('sha256');
  for (const path of [...new Set(paths)].sort()) {
    const stat = statSync(join(root, path), { throwIfNoEntry: false });
    if (!stat?.isFile()) continue;
    digest.update(`${path}\0${stat.mode}\0${stat.size}\0`);
    digest.update(readFileSync(join(root, path)));
  }
  return digest.digest('hex');
}

function variables(): string[] {
  const names = Object.keys(process.env).filter((name) => name.startsWith('SHOAL_TEST_'));
  const relevant = names.filter((name) => !NEUTRAL_VARIABLES.includes(name));
  return relevant.sort().map((name) => `${name}=${process.env[name]}`);
}

/** Returns the fingerprint of each test file. */
export function fingerprintsOf(root: string, files: readonly string[]): Map<string, string> {
  const productFiles = PRODUCT_FOLDERS.flatMap((folder) => sourcesIn(root, folder));
  const product = digestOf(root, [...productFiles, ...SETTINGS]);
  const fingerprintOf = (file: string): string => {
    const parts = [product, digestOf(root, filesOfTest(root, file)), ...variables()];
    return createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 16);
  };
  return new Map(files.map((file) => [file, fingerprintOf(file)]));
}
