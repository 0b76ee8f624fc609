// Makes one layer of an image from Debian's packages. No package is installed on the machine, and no script
// of a package runs.
import { cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { must, run } from '../run.ts';
import { BASE, type Recipe } from './recipes.ts';

const timeoutMs = 600_000;
/** Large packages that no program here loads. */
const UNUSED = /^(libllvm|libz3|libperl|libsystemd-shared|libx265|libaom|libsvt|libjs-moment-timezone)/;
const UNUSED_FILES = [
  './usr/share/doc',
  './usr/share/man',
  './usr/share/locale',
  '*/gconv',
  '*/bitcode',
  'llvmjit*',
];

/**
 * Writes `layer.tar` into the empty folder `work`. `scripts` is the recipe's folder, and `below` the archive
 * of the base layer, unless this is the base.
 */
export async function makeLayer(
  work: string,
  recipe: Recipe,
  scripts: string,
  below?: string,
): Promise<void> {
  const [all, root] = [emptyRoot(join(work, 'all')), emptyRoot(join(work, 'root'))];
  const files: string[] = [];
  for (const deb of await download(work, [...BASE.packages, ...recipe.packages])) {
    const [name = ''] = deb.split('_');
    const isWanted = recipe.whole.test(name) || BASE.packages.includes(name) || /^z?lib/.test(name);
    if (!isWanted || UNUSED.test(name)) continue;
    const unpacked = await unpack(join(work, 'debs', deb), all);
    if (recipe.whole.test(name)) files.push(...unpacked);
  }
  // Entrypoints change their user with setpriv. The rest of its package is large.
  if (below === undefined) files.push('./usr/bin/setpriv');
  await copy(all, root, files);
  await copy(all, root, await librariesOf(all, files), '--dereference');
  const inBase = below === undefined ? [] : await lines(['tar', '-xvf', below, '-C', root]);
  cpSync(scripts, join(root, 'usr/local/bin'), { recursive: true });
  await must(['chroot', root, 'sh', '-ec', '. "$0"; rm "$0"', '/usr/local/bin/setup.sh'], { timeoutMs });
  const input = inBase.filter((path) => !path.endsWith('/')).join('\n');
  const exclude = ['--anchored', '--no-wildcards', '--exclude-from=-'];
  await must(['tar', '-cf', join(work, 'layer.tar'), '--numeric-owner', ...exclude, '-C', root, '.'], {
    input,
  });
}

function emptyRoot(root: string): string {
  for (const folder of ['bin', 'sbin', 'lib', 'lib64']) {
    mkdirSync(join(root, 'usr', folder), { recursive: true });
    symlinkSync(`usr/${folder}`, join(root, folder));
  }
  return root;
}

/** Downloads packages with all that they depend on, and returns the names of the files. */
async function download(work: string, packages: string[]): Promise<string[]> {
  for (const folder of ['debs', 'lists']) mkdirSync(join(work, folder, 'partial'), { recursive: true });
  // With an empty status file, apt takes no package as installed.
  writeFileSync(join(work, 'status'), '');
  const options = [
    `Dir::State::status=${work}/status`,
    `Dir::Cache=${work}`,
    `Dir::Cache::archives=${work}/debs`,
    'Debug::NoLocking=1',
    'APT::Sandbox::User=root',
  ];
  const apt = ['apt-get', '--yes', ...options.flatMap((option) => ['-o', option])];
  const install = ['install', '--download-only', '--no-install-recommends', ...packages];
  if ((await run([...apt, ...install], { timeoutMs })).code !== 0) {
    // The machine's lists of packages may be missing, or name files that are gone.
    const withOwnLists = [...apt, '-o', `Dir::State::lists=${work}/lists`];
    await must([...withOwnLists, 'update'], { timeoutMs });
    await must([...withOwnLists, ...install], { timeoutMs });
  }
  return readdirSync(join(work, 'debs')).filter((file) => file.endsWith('.deb'));
}

/** Unpacks a package, and returns its paths. */
function unpack(deb: string, root: string): Promise<string[]> {
  const script =
    'dpkg-deb --fsys-tarfile "$0" | tar -xv --keep-directory-symlink --quoting-style=literal "$@"';
  const exclude = UNUSED_FILES.map((path) => `--exclude=${path}`);
  return lines(['bash', '-o', 'pipefail', '-c', script, deb, '-C', root, ...exclude]);
}

/** Lists the shared libraries that the programs and modules among `files` load. */
async function librariesOf(root: string, files: string[]): Promise<string[]> {
  const input = files.filter((path) => /bin\/.*[^/]$|\.so[.\d]*$/.test(path)).join('\n');
  // ldd fails for each file that is a script, and still lists the others.
  const { stdout } = await run(['xargs', 'chroot', root, 'ldd'], { input, timeoutMs });
  return [...new Set(stdout.match(/(?<==> )\/\S+/g))].map((path) => `.${path}`);
}

async function copy(from: string, to: string, paths: string[], flag = ''): Promise<void> {
  const script = 'tar -c --no-recursion -C "$0" $2 -T - | tar -x --skip-old-files -C "$1"';
  const input = paths.filter((path) => !/^\.\/(s?bin|lib|lib64)\/$/.test(path)).join('\n');
  await must(['bash', '-o', 'pipefail', '-c', script, from, to, flag], { input, timeoutMs });
}

async function lines(argv: string[]): Promise<string[]> {
  return (await must(argv, { timeoutMs })).split('\n');
}
