// A host without libatomic. Each test goes on where the last has ended.
import { machine } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { filesOf, LIBATOMIC, NODE, readPackage, writePackage } from '../../../cli/install/archive.ts';
import { makePackage, programOf } from '../../../cli/install/make.ts';
import { NODE as OFFICIAL_NODE, REPO } from '../../hosts/agent.ts';
import { type Bed, ok, type Result, raiseBed } from '../../hosts/bed.ts';
import { available } from '../../hosts/setup.ts';
import { furnish } from './fresh-host.ts';
import { PACK_MS } from './released.ts';

const SYSTEM_FOLDER = `/usr/lib/${machine()}-linux-gnu`;
const INSTALL = `tar -xzOf "$1" package/cli/install/install.sh | sh -s -- "$@" --start`;
/** Deletes the library in the folder $1 for this host only, by an overlay with its layers in $2. */
const REMOVE = `set -e; mkdir "$2/upper" "$2/work"
  mount -t overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" overlay "$1"; rm "$1"/libatomic.so*`;
const AGENT = `$(dirname "$(grep -ls '/opt/shoal/[^/]*/agent/main[.]js' /proc/[0-9]*/cmdline | head -n 1)")`;

describe.skipIf(!available().ok)('a host without libatomic', () => {
  let bed: Bed;
  let pack: string;
  /** a package as those of 0.8 are: with the official Node, and without the library */
  let bare: string;

  const inside = (script: string, ...args: string[]): Promise<Result> =>
    bed.exec(1, ['sh', '-c', script, 'sh', ...args], {
      env: { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', SHOAL_SOCKET: '', DOCKER_HOST: '' },
    });
  const loaded = async (): Promise<string> =>
    ok(await inside(`grep -o '/.*libatomic.*' ${AGENT}/maps | sort -u`));

  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-libatomic', hosts: 1 });
    const host = bed.host(1);
    const dir = dirname(host.dir);
    const program = await programOf(REPO, dir);
    pack = await makePackage(program, process.arch === 'arm64' ? 'arm64' : 'x64', dir);
    bare = join(dir, 'bare.tgz');
    const files = filesOf(program).set(NODE, OFFICIAL_NODE);
    files.delete(LIBATOMIC);
    await writePackage(files, bare);
    ok(await inside(furnish(host)));
    ok(await inside(REMOVE, SYSTEM_FOLDER, host.dir));
  }, PACK_MS);

  afterAll(() => bed?.down());

  it("runs the agent and the command with the package's library, and sets no variable for it", async () => {
    expect(await readPackage(pack)).toMatchObject({ hasLibatomic: true });
    ok(await inside(INSTALL, pack, '--init'));
    expect(ok(await inside('shoal host ls'))).toContain('alive');
    expect(await loaded()).toMatch(/^\/opt\/shoal\/\S+$/);
    expect(ok(await inside(`cat ${AGENT}/environ`))).not.toMatch(/\bLD_/);
  });

  it('gets the licence of the library, and the way to its source', async () => {
    const texts = ok(await inside('cd /opt/shoal/current/cli/install/libatomic && cat COPYING* README.md'));
    for (const words of ['GNU GENERAL PUBLIC LICENSE', 'GCC RUNTIME LIBRARY EXCEPTION', 'debsnap gcc-12'])
      expect(texts).toContain(words);
  });

  it('refuses a package that has no library, names the fix, and keeps its agent', async () => {
    expect(await readPackage(bare)).toMatchObject({ hasLibatomic: false });
    const stderr = expect.stringMatching(/^shoal: .* libatomic1.*nothing was changed\n?$/);
    expect(await inside(INSTALL, bare)).toMatchObject({ code: 1, stderr });
    expect(ok(await inside('shoal host ls'))).toContain('alive');
  });

  it('takes that package once it has the library', async () => {
    ok(await inside('umount --lazy "$1"', SYSTEM_FOLDER));
    ok(await inside(INSTALL, bare));
    expect(await loaded()).toMatch(/^(\/usr)?\/lib\S+$/);
  });
});
