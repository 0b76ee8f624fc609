/**
 * Makes `dist/`, the content of a package: the program as a bundle, and in `dist/node_modules` its libraries
 * with machine code and Node. Installing it then needs neither a registry nor scripts. `npm pack` runs this
 * script without arguments, and afterwards with `--clean`. `make.ts` names another folder with `--into`.
 *
 * `npm install git+...` runs only `--prepare`, in a checkout of npm's own. npm also runs it after `npm ci` in
 * any other checkout, where it does nothing.
 */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const DIST = process.argv[2] === '--into' ? process.argv[3] : join(ROOT, 'dist');
const NODE = 'node_modules/.bin/node';
/**
 * Name of Node in the package. npm sorts files by extension, and this one comes after the installer, which
 * `tar` then finds at once, even in a file that was cut short. The name does not follow Node's version (see
 * `NODE` in archive.ts).
 */
const PACKED_NODE = `${NODE}.v24`;

/** parts of the project whose manuals and other files a host gets; their code is in the bundle */
const SHIPPED = ['README.md', 'CHANGELOG.md', 'SECURITY.md', 'LICENSE', 'docs', 'agent', 'cli', 'protocol'];
const NOT_SHIPPED =
  /^cli\/(demo|setup\/bundle|console\/page|install\/((action|get|image|libatomic\/fetch)\.sh|runtime))(\/|$)|\.(ts|mjs)$|tsconfig\.json$/;

/** files that are never loaded at run time, mostly headers, maps and code for other platforms */
const NOT_LOADED = [
  /\.(map|[mc]?ts|md|min\.js)$/,
  /\/\.(git|npm)ignore$/,
  /^node_modules\/(classic-level\/deps|koffi\/(doc|lib|vendor))(\/|$)/,
  // koffi keeps its JavaScript among its C++ sources.
  /^node_modules\/koffi\/src\/.*\.(cc|hh|h|inc|S|asm|txt|def)$/,
];

/** npm keeps its own clones in its cache. */
const isClonedByNpm = () => /[/\\]_cacache[/\\]tmp[/\\]/.test(ROOT);

/**
 * Replaces the link that `npm install --global` makes to its checkout. Otherwise npm would unpack the package
 * through that link, over the files that it is packing.
 */
function unlinkClone() {
  const installed = join(process.env.npm_config_global_prefix ?? '/', 'lib/node_modules/shoal');
  if (!lstatSync(installed, { throwIfNoEntry: false })?.isSymbolicLink()) return;
  if (realpathSync(installed) !== realpathSync(ROOT)) return;
  rmSync(installed);
  mkdirSync(installed);
}

/**
 * Installs dependencies in npm's checkout, which npm does not do with `--global`, and packs with the
 * project's own Node.
 */
function prepareClone() {
  const { npm_execpath: npm, npm_node_execpath: node } = process.env;
  const ci = [npm, 'ci', '--no-global', '--omit=dev', '--include=optional', '--ignore-scripts'];
  if (!existsSync(join(ROOT, 'node_modules/shoal-runtime'))) run(node, ci);
  run(existsSync(join(ROOT, NODE)) ? join(ROOT, NODE) : process.execPath, [fileURLToPath(import.meta.url)]);
}

function run(command, args) {
  const { status, stderr, error } = spawnSync(command, args, { cwd: ROOT, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${args.join(' ')} failed: ${error?.message ?? stderr.trim()}`);
}

async function pack() {
  const hasNode = existsSync(join(ROOT, NODE));
  if (!hasNode && process.platform === 'linux')
    throw new Error('node_modules does not include Node: run npm ci');
  if (!process.features.typescript) throw new Error(`Node 26 is needed, this is ${process.versions.node}`);
  const { bundle, NATIVE } = await import('../setup/bundle/bundle.ts');
  const { licencesOf } = await import('../setup/bundle/licences.ts');
  const { writeLinuxNode } = await import('./libatomic.ts');
  clean();
  for (const part of SHIPPED) copy(part, (path) => !NOT_SHIPPED.test(path));
  writeFileSync(join(DIST, 'LICENSES-OF-LIBRARIES'), licencesOf(await bundle(DIST)));
  for (const path of new Set(NATIVE.flatMap(withDependencies))) copy(path, isLoaded);
  writeFileSync(join(DIST, 'native.json'), `${JSON.stringify(pinsOfMachineCode(), null, 2)}\n`);
  if (!hasNode) return;
  if (process.platform === 'linux') return writeLinuxNode(join(ROOT, NODE), ROOT, DIST);
  mkdirSync(dirname(join(DIST, PACKED_NODE)), { recursive: true });
  // Copy the program itself, since npm leaves out links.
  copyFileSync(join(ROOT, NODE), join(DIST, PACKED_NODE));
}

/** Versions and checksums with which an installation fetches the machine code of another processor. */
function pinsOfMachineCode() {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
  const pins = Object.entries(packages).flatMap(([path, { version, integrity }]) => {
    const name =
      /^node_modules\/(classic-level|(?:node|@koromix\/koffi)-linux-\w+|node-(?:bin-)?darwin-\w+)$/.exec(
        path,
      )?.[1];
    return name ? [[name, { version, integrity }]] : [];
  });
  return Object.fromEntries(pins);
}

function copy(part, isWanted) {
  const filter = (source) => isWanted(relative(ROOT, source));
  cpSync(join(ROOT, part), join(DIST, part), { recursive: true, filter });
}

/** Folders of a package and of all that it needs. Optional packages that npm did not install are left out. */
function withDependencies(name) {
  const folder = join('node_modules', name);
  if (!existsSync(join(ROOT, folder))) return [];
  const { dependencies, optionalDependencies } = JSON.parse(
    readFileSync(join(ROOT, folder, 'package.json'), 'utf8'),
  );
  return [folder, ...Object.keys({ ...dependencies, ...optionalDependencies }).flatMap(withDependencies)];
}

/**
 * False for files that are never loaded, and for binaries of other platforms, which classic-level brings
 * along.
 */
function isLoaded(path) {
  const target = /\/prebuilds\/([^/]+)/.exec(path)?.[1];
  const isForeign = target !== undefined && target !== `${process.platform}-${process.arch}`;
  return !isForeign && !NOT_LOADED.some((pattern) => pattern.test(path));
}

const clean = () => rmSync(DIST, { recursive: true, force: true });

try {
  if (process.argv.includes('--clean')) clean();
  else if (!process.argv.includes('--prepare')) await pack();
  else if (isClonedByNpm()) existsSync(DIST) ? unlinkClone() : prepareClone();
} catch (error) {
  clean();
  process.stderr.write(`pack: ${error.message}\n`);
  process.exitCode = 1;
}
