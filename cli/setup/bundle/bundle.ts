/**
 * Joins the sources and the libraries that they use into a few CommonJS files. Node loads these in a fraction
 * of the time and memory that it needs for hundreds of modules.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { buildOf } from './build.ts';
import { buildPage } from './page.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** Each file that is started as a process or thread. Its bundle has the same path, with `.js`. */
export const PROGRAMS = [
  'cli/main',
  'cli/console/server/published',
  'agent/main',
  'agent/between/bulk/client-carrier',
  'agent/features/copy/carrier',
  'agent/features/images/carrier',
  'agent/data/tar/carrier',
  'agent/drivers/dns/worker',
  'agent/drivers/heartbeat/worker',
  'agent/features/domains/acme/worker',
  'agent/drivers/engine/docker/mesh-socket/relay',
  'agent/drivers/engine/docker/watchdog',
  'agent/drivers/engine/docker/kill',
  'agent/data/mirror/program',
];

/** Files that programs start or read. */
const COPIED = ['cli/install/install.sh', 'cli/install/volumes.sh'];

/** Libraries with machine code, which are loaded from `node_modules`. */
export const NATIVE = ['classic-level', 'koffi'];

/** Modules that a bundle does without. */
const LEFT_OUT = [
  // msgpackr tries to load this helper and works without it, as fast for messages of our size.
  'msgpackr-extract/',
  // dockerode's SSH, and what it needs to build images: gRPC, and packing a folder.
  'docker-modem/lib/ssh.js',
  'docker-modem/lib/http_duplex.js',
  'dockerode/lib/session.js',
  'dockerode/lib/buildkit.js',
  'tar-fs/',
];

/**
 * Writes the bundle into `out`, and returns the paths of all modules in it. Throws if a source has a fault.
 */
export async function bundle(out: string, sourcemap = false): Promise<string[]> {
  const programs = PROGRAMS.map((program) => bundleOne(program, out, sourcemap));
  const modules = await Promise.all([bundlePage(out), ...programs]);
  for (const file of COPIED) cpSync(join(ROOT, file), join(out, file));
  const { name, version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const manifest = JSON.stringify({ name, version, build: buildOf(ROOT), type: 'commonjs' }, null, 2);
  writeFileSync(join(out, 'package.json'), `${manifest}\n`);
  return modules.flat();
}

async function bundlePage(out: string): Promise<string[]> {
  const { code, modules } = await buildPage();
  mkdirSync(join(out, 'cli/console'), { recursive: true });
  writeFileSync(join(out, 'cli/console/page.json'), JSON.stringify(code));
  return modules;
}

/** Code behind `import()` gets a file of its own, so that it takes no memory until it is needed. */
async function bundleOne(program: string, out: string, sourcemap: boolean): Promise<string[]> {
  const { output } = await build({
    cwd: ROOT,
    input: `${program}.ts`,
    platform: 'node',
    tsconfig: false,
    external: NATIVE,
    logLevel: 'silent',
    transform: { define: { 'import.meta.main': 'true' } },
    plugins: [movedPaths(dirname(program)), lateRequires, leaveOut],
    output: {
      dir: out,
      format: 'cjs',
      entryFileNames: `${program}.js`,
      chunkFileNames: `${program}-[name]-[hash].js`,
      // Each file costs time at the start, so all code that is needed at once is in one.
      codeSplitting: { groups: [{ name: 'shared', tags: ['$initial'] }] },
      // Node's loader of ES modules would cost time and memory.
      dynamicImportInCjs: false,
      // Names stay, so that stack traces can be read.
      minify: { compress: true, mangle: false },
      comments: false,
      // V8 keeps the text of a program in memory, with two bytes a character if a single one is beyond
      // Latin-1.
      charset: 'ascii',
      sourcemap,
      sourcemapExcludeSources: true,
    },
  });
  return output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
}

const PATH_OF_FILE = /new URL\('(\.[^']*)', import\.meta\.url\)/g;

/**
 * Rewrites each `new URL('./file', import.meta.url)`, since the code that contains it moves into `folder`.
 */
const movedPaths = (folder: string): Plugin => ({
  name: 'moved-paths',
  transform: {
    filter: { id: /\.ts$/, code: 'import.meta.url' },
    handler: (code, file) =>
      code.replace(PATH_OF_FILE, (_, path: string) => {
        const moved = relative(join(ROOT, folder), join(dirname(file), path)).replace(/\.ts$/, '.js');
        return `new URL('./${moved}', import.meta.url)`;
      }),
  },
});

const LATE_REQUIRE = 'createRequire(import.meta.url)(';

/** Bundles the libraries that code loads with a lazy `require`. Their code runs at the first use. */
const lateRequires: Plugin = {
  name: 'late-requires',
  transform: {
    filter: { id: /\.ts$/, code: LATE_REQUIRE },
    handler: (code) => code.replaceAll(LATE_REQUIRE, 'require('),
  },
};

/** A bundle has the console's page ready, and so needs no bundler. */
const PAGE_BUILDER = /\/cli\/setup\/bundle\/page\.ts$/;

const leaveOut: Plugin = {
  name: 'leave-out',
  // Fail if our own code imports a library in `LEFT_OUT`. Otherwise it would pass all tests of the sources,
  // and fail only for users.
  resolveId: {
    filter: { id: LEFT_OUT.map((name) => new RegExp(`^${name.replace(/\/$/, '')}(/|$)`)) },
    handler: (library, importer) => {
      if (importer?.endsWith('.ts')) throw new Error(`${importer} needs ${library}: take it out of LEFT_OUT`);
    },
  },
  load: {
    filter: { id: [PAGE_BUILDER, ...LEFT_OUT.map((name) => new RegExp(`/node_modules/${name}`))] },
    handler: (id) => (PAGE_BUILDER.test(id) ? 'export const buildPage = null;' : 'module.exports = null;'),
  },
};
