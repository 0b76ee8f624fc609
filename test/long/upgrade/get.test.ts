// A laptop whose package fits no host, as on a Mac, and the workflows of the guide on CI. Each test goes on
// where the last has ended.
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { type Bed, ok, prepareImages, type Result, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { createLaptop, type Laptop } from '../../hosts/laptop.ts';
import { run } from '../../hosts/run.ts';
import { REPOSITORY, type Releases } from '../../releases.ts';
import { installLines, publish, VERSION, workflowNamed } from './published.ts';
import { PACK_MS, packageOf, prepareRelease } from './released.ts';
import { runJob } from './runner.ts';
import { makeLaptop, makeServer, withoutSshd } from './ssh-hosts.ts';

const ready = await prepareRelease();
const PACKAGE = `shoal-${VERSION}-linux-${process.arch}.tgz`;
const STACK = 'services: {web: {build: app, stop_grace_period: 0s}}';
/** This host never joins. It lends its engine, with the containerd image store, to the CI jobs. */
const BUILDER = 3;
const failure = (words: RegExp) => ({ code: 1, stderr: expect.stringMatching(words) });

const fake = ({ dir }: Laptop, tool: string, script: string): void =>
  writeFileSync(join(dir, 'bin', tool), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

describe.skipIf(!ready.ok || withoutSshd !== undefined)('a release, a laptop, a CI job and two hosts', () => {
  let bed: Bed;
  let releases: Releases;
  let laptop: Laptop;
  let jobs = 0;

  const add = (index: number) => `shoal host add ubuntu@${bed.host(index).address} --install-packages`;
  const textOf = (file: string) => readFileSync(join(laptop.dir, file), 'utf8').trim();

  async function typed(line: string): Promise<Result> {
    const PATH = `${laptop.dir}/.local/bin:${laptop.env.PATH}`;
    const env = { ...laptop.env, PATH, CURL_CA_BUNDLE: releases.caFile };
    const result = await run(['env', '-C', laptop.dir, 'bash', '-ec', line], { env, timeoutMs: PACK_MS });
    console.info(`$ ${line}\n${result.stderr}${result.stdout}`);
    return result;
  }

  async function versions(): Promise<string[]> {
    const hosts: HostInfo[] = JSON.parse(ok(await typed('shoal host ls --json'))).data;
    return hosts.map(({ version }) => version);
  }

  /**
   * Runs a workflow on a new runner, whose ssh has no key and knows no host. Each job has another Dockerfile.
   */
  async function job(name: string, more: Record<string, string> = {}): Promise<Result> {
    const runner = await createLaptop(join(laptop.dir, `../runner-${++jobs}`));
    writeFileSync(
      join(runner.dir, 'ssh_config'),
      `IdentityFile none\nUserKnownHostsFile ${runner.dir}/.ssh/known_hosts\n`,
    );
    mkdirSync(join(runner.dir, 'app'));
    writeFileSync(join(runner.dir, 'app/Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY Dockerfile /commit-${jobs}\n`);
    for (const file of ['compose.yaml', 'preview.yml']) writeFileSync(join(runner.dir, file), STACK);
    const workflow = workflowNamed(name).replace(
      /@h(\d)/g,
      (_, index) => `@${bed.host(Number(index)).address}`,
    );
    const values = {
      'github.server_url': new URL(releases.url).origin,
      'github.action_repository || github.repository': REPOSITORY,
      'github.event.number': '42',
      'secrets.DEPLOY_KEY': textOf('ci'),
      'secrets.PREVIEW_KEY': textOf('previews').replaceAll('\n', '\r\n'),
      'secrets.HOST_KEY': textOf('scanned'),
      ...more,
    };
    const docker = { DOCKER_HOST: `unix://${bed.host(BUILDER).dockerSocket}`, DOCKER_BUILDKIT: '0' };
    return runJob(workflow, values, runner.dir, {
      ...runner.env,
      ...docker,
      CURL_CA_BUNDLE: releases.caFile,
    });
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: `e2e-get-${process.pid}`, hosts: 3, classicStore: [1] });
    await prepareImages(bed);
    laptop = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    releases = await publish(join(laptop.dir, '..'), ['any', process.arch]);
    await Promise.all([1, 2].map((index) => makeServer(bed, bed.host(index), laptop)));
    fake(laptop, 'ldd', 'echo musl');
    fake(laptop, 'npm', 'echo offline >&2; exit 1');
    symlinkSync(process.execPath, join(laptop.dir, 'bin/node'));
  });

  afterAll(async () => {
    releases?.close();
    await bed?.down();
  });

  it('the laptop gets the package without Node.js, which runs no agent', async () => {
    ok(await typed(installLines(releases)));
    expect(releases.sent.at(-1)).toBe(`shoal-${VERSION}-any.tgz`);
    expect(await typed('shoal agent')).toMatchObject(failure(/^shoal: .*host add.*\n$/));
  });

  it.each(['4k', '200k', '5m'])('get.sh says one line on a disk of %s, and leaves no file', async (size) => {
    mkdirSync(join(laptop.dir, size));
    const script = `mount -t tmpfs -o size=${size} tmpfs ${size} && HOME=$PWD/${size} sh ${releases.folder}/get.sh; echo $?; find ${size} ! -type d`;
    expect(await typed(`unshare --mount sh -c '${script}'`)).toMatchObject({
      stdout: '1\n',
      stderr: expect.stringMatching(/^shoal: .*nothing was changed\n$/),
    });
  });

  it('`host add` changes no host without the release and npm, or after a wrong checksum', async () => {
    // The host lacks a program, which `--install-packages` would install.
    const apt =
      "printf '#!/bin/sh\\ntouch /opt/apt-ran\\n' >/run/apt; chmod +x /run/apt; mount --bind /run/apt /usr/bin/apt-get";
    ok(await bed.exec(1, ['sh', '-ec', `${apt}; mount --bind /dev/null /usr/sbin/nft`]));
    const file = join(releases.folder, `${PACKAGE}.sha256`);
    const checksum = readFileSync(file);
    onTestFinished(async () => {
      writeFileSync(file, checksum);
      ok(await bed.exec(1, ['umount', '/usr/sbin/nft']));
    });
    expect(await typed(`SHOAL_RELEASES=${releases.url}/none ${add(1)}`)).toMatchObject(
      failure(/404.*offline.*--package/s),
    );
    writeFileSync(file, '0'.repeat(64));
    expect(await typed(add(1))).toMatchObject(failure(/does not match its checksum/));
    expect(ok(await bed.exec(1, ['ls', '/opt']))).toBe('');
  });

  it('the command refuses an agent of 0.8 and names the fix, but lists its hosts and backs it up', async () => {
    ok(await typed(`${add(1)} --package ${packageOf()}`));
    expect(await typed('shoal status')).toMatchObject(failure(/shoal host upgrade h1.*ssh h1 shoal/));
    expect(await versions()).toEqual(['0.8.0']);
    ok(await typed('shoal backup before.json'));
    expect(JSON.parse(textOf('before.json')).backup.rows).not.toHaveLength(0);
  });

  it("`host upgrade` and `host add` download the host's package", async () => {
    for (const line of ['shoal host upgrade --all', add(2)]) {
      releases.sent.length = 0;
      ok(await typed(line));
      expect(releases.sent).toEqual([`${PACKAGE}.sha256`, PACKAGE]);
    }
    expect(await versions()).toEqual([VERSION, VERSION]);
  });

  it('`host upgrade` takes all hosts back to 0.8 before the first deploy, and up again', async () => {
    ok(await typed(`shoal host upgrade --all --package ${packageOf()}`));
    expect(await versions()).toEqual(['0.8.0', '0.8.0']);
    ok(await typed('shoal host upgrade --all'));
    expect(await versions()).toEqual([VERSION, VERSION]);
  });

  it('get.sh refuses on a host', async () => {
    expect(await bed.exec(1, ['sh', join(releases.folder, 'get.sh')])).toMatchObject(failure(/host upgrade/));
  });

  it("the workflow for previews deploys and removes a stack with a deployer's key", async () => {
    for (const [user, stack] of Object.entries({ ci: 'shop', previews: 'pr-*' }))
      ok(
        await typed(
          `ssh-keygen -q -t ed25519 -N '' -f ${user}; shoal user add ${user} ${user}.pub --role deploy --stack '${stack}'`,
        ),
      );
    ok(await typed(`ssh-keyscan -T 60 ${bed.host(1).address} ${bed.host(2).address} >scanned`));
    const event = (isClosed: boolean) => ({
      "github.event.action != 'closed'": String(!isClosed),
      "github.event.action == 'closed'": String(isClosed),
    });
    ok(await job('preview', event(false)));
    expect(await running(bed, 'pr-42_web')).toHaveLength(1);
    ok(await job('preview', event(true)));
    await expect.poll(() => running(bed, 'pr-42_web')).toEqual([]);
  });

  it.each([
    ['no host keys', 'HOST_KEY', () => ' \n', 'known-hosts has no host key'],
    ['the keys of other hosts', 'HOST_KEY', () => `* ${textOf('ci.pub')}`, 'does not know the key'],
    ['no key', 'DEPLOY_KEY', () => '', 'the input key is empty'],
    ['the public key', 'DEPLOY_KEY', () => textOf('ci.pub'), 'not a private SSH key'],
  ])('the action fails with %s', async (_, secret, value, words) => {
    const { code, stdout, stderr } = await job('deploy', { [`secrets.${secret}`]: value() });
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(words)]);
  });

  it('the workflow for each push deploys a changed Dockerfile without a registry', async () => {
    ok(await job('deploy'));
    expect(await job('deploy')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/\(1 of \d+ layers\)/),
    });
    expect(ok(await typed('shoal exec shop_web ls /'))).toContain(`commit-${jobs}`);
    // A deploy does not wait for the old container to stop.
    await expect.poll(() => running(bed, 'shop_web')).toHaveLength(1);
    // Neither an admin's build of the same image nor the stored file replaces the container.
    const containers = async () => (await running(bed, 'shop_web')).map(({ id }) => id);
    const before = await containers();
    ok(await typed('shoal stack config shop >stored.yml; shoal deploy -f stored.yml shop'));
    const docker = `DOCKER_BUILDKIT=0 DOCKER_HOST=unix://${bed.host(BUILDER).dockerSocket}`;
    ok(await typed(`cd ../runner-${jobs}; ${docker} shoal deploy --build shop`));
    expect(await containers()).toEqual(before);
    expect(ok(await typed('shoal events --user ci --json'))).not.toContain('request.refused');
  });

  it('the workflow for each push deploys, although its first host is dead', async () => {
    await bed.kill(1);
    const result = await job('deploy');
    expect(result).toMatchObject({ code: 0, stderr: expect.stringContaining('warning: ssh cannot connect') });
    expect(result.stdout + result.stderr).not.toContain('PRIVATE KEY');
    expect(ok(await typed('shoal exec shop_web ls /'))).toContain(`commit-${jobs}`);
    await expect.poll(() => running(bed, 'shop_web')).toMatchObject([{ host: 2 }]);
  });
});
