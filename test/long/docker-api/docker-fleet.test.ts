// The docker command on an agent's socket: the local engine behind it, and the containers of all hosts as
// those of one engine.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { INSTALLER_FUNCTIONS } from '../../cli/installer.ts';
import { startSshd, withoutSshd } from '../../cli/sshd.ts';
import { type Bed, BUSYBOX_IMAGE, ok, type Result, until } from '../../hosts/bed.ts';
import { containersOf } from '../../hosts/containers.ts';
import { DOCKER_CLIS, type DockerOptions, dockerAt, dockerEnv, reaching } from '../../hosts/docker-cli.ts';
import { restore } from '../../hosts/restore.ts';
import { must, run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const sum = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');
/** Most looks start a docker command. */
const poll = <T>(look: () => T) => expect.poll(look, { timeout: scene.HEAL_MS, interval: 500 });

describe.skipIf(!available().ok)('the docker command on one of three hosts', () => {
  let bed: Bed;
  const docker = (args: string[], options?: DockerOptions): Promise<Result> =>
    reaching(() => dockerAt(bed.host(1), args, options));
  const namesAt = async (index: number, args: string[] = [], options?: DockerOptions): Promise<string> =>
    (await dockerAt(bed.host(index), ['ps', '--format', '{{.Names}}', ...args], options)).stdout
      .trim()
      .split('\n')
      .sort()
      .join(' ');
  const errorOf = async (...args: string[]): Promise<string> => (await dockerAt(bed.host(1), args)).stderr;
  /** Starts a container with the engine itself. Its host name is that of its host. */
  const start = async (index: number, name: string, script = 'hostname; exec /wait'): Promise<string> =>
    ok(
      await bed.docker(
        index,
        'run',
        '-di',
        '--network=none',
        `--name=${name}`,
        `--hostname=h${index}`,
        BUSYBOX_IMAGE,
        'sh',
        '-c',
        script,
      ),
    );
  const open = async (path: string): Promise<IncomingMessage> =>
    (await once(get({ socketPath: bed.host(1).shoalSocket, path, agent: false }), 'response'))[0];
  /** Collects an answer without end. */
  async function follow(path: string) {
    const answer = await open(path);
    const heard = { text: '', answer };
    answer
      .on('error', () => undefined)
      .on('data', (piece) => {
        heard.text += piece;
      });
    onTestFinished(() => void answer.destroy());
    return heard;
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-docker-fleet', 3);
  });

  beforeEach(async () => {
    await restore(bed);
    await Promise.all((await containersOf(bed)).map(({ host, id }) => bed.docker(host, 'rm', '--force', id)));
  });

  afterAll(() => bed?.down());

  describe.each(DOCKER_CLIS)('%s', (cli) => {
    const say = async (...args: string[]): Promise<string> => ok(await docker(args, { cli }));

    it('builds and runs on the local engine', async () => {
      expect(await say('version', '--format', '{{.Server.APIVersion}}')).toBe('1.50');
      const folder = join(bed.host(1).dir, 'context');
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'Dockerfile'), `FROM ${BUSYBOX_IMAGE}\nCOPY noise /\n`);
      // Newer commands need a plugin for BuildKit.
      const hasBuildKit = (await say('--version')).includes('version 20.');
      for (const DOCKER_BUILDKIT of hasBuildKit ? ['0', '1'] : ['0']) {
        const noise = randomBytes(2_000_000);
        writeFileSync(join(folder, 'noise'), noise);
        ok(await docker(['build', '--tag', 'built', folder], { cli, env: { DOCKER_BUILDKIT } }));
        const args = [
          'run',
          '--rm',
          '-i',
          '--network=none',
          'built',
          'sh',
          '-c',
          'md5sum </noise; cat >&2; exit 7',
        ];
        expect(await docker(args, { cli, input: 'typed' })).toEqual({
          code: 7,
          stdout: `${sum(noise)}  -\n`,
          stderr: 'typed',
        });
      }
      expect(await say('images')).toMatch(/^built/m);
      expect(await say('container', 'prune', '--force')).toContain('Total reclaimed space');
      expect(await say('system', 'df')).toMatch(/^Images +[1-9]/m);
    });

    it('looks into a container of another host', async () => {
      const id = await start(2, 'far');
      expect(await say('inspect', '--format', '{{.Id}}', id.slice(0, 12), id.slice(0, 6), 'far')).toBe(
        `${id}\n${id}\n${id}`,
      );
      await poll(() => say('logs', 'far')).toBe('h2');
      await poll(() => say('top', 'far')).toContain('sleep');
      await poll(() => say('stats', '--no-stream', '--format', '{{.Name}} {{.PIDs}}', 'far')).toMatch(
        /far \d/,
      );
      const input = randomBytes(2_000_000);
      expect(
        await docker(['exec', '-i', 'far', 'sh', '-c', 'tee /data/in | md5sum; echo but >&2; exit 3'], {
          cli,
          input,
        }),
      ).toEqual({ code: 3, stdout: `${sum(input)}  -\n`, stderr: 'but\n' });
      const file = join(bed.host(1).dir, 'copied');
      await say('cp', 'far:/data/in', file);
      await say('cp', file, 'h2/far:/data/back');
      expect(await say('exec', 'far', 'md5sum', '/data/back')).toContain(sum(input));
      expect(await say('diff', 'far')).toContain('A /data/back');
      expect(await say('port', 'far')).toBe('');
      await say('update', '--restart=on-failure', 'far');
      expect(ok(await bed.docker(2, 'inspect', '--format', '{{.HostConfig.RestartPolicy.Name}}', id))).toBe(
        'on-failure',
      );
      const sized = 'for _ in $(seq 200); do stty size | grep "29 97" && exit 6; sleep 0.1; done';
      const shell = `stty cols 97 rows 29; ${cli} exec -it far sh -c '${sized}'`;
      const terminal = () => run(['script', '-qec', shell, '/dev/null'], { env: dockerEnv(bed.host(1)) });
      await poll(terminal).toMatchObject({ code: 6 });
    });

    it('controls a container of another host', async () => {
      await start(3, 'far', 'read line; echo "got $line"; exit 5');
      const engine = async (format: string): Promise<string> =>
        ok(await bed.docker(3, 'inspect', '--format', format, 'far'));
      const steps = { 'stop -t 0': 'exited', start: 'running', kill: 'exited', 'restart -t 0': 'running' };
      for (const [command, state] of Object.entries(steps)) {
        await say(...command.split(' '), 'far');
        await poll(() => engine('{{.State.Status}}')).toBe(state);
      }
      const waiting = say('wait', 'far');
      await docker(['attach', 'far'], { cli, input: 'this\n' });
      expect(await waiting).toBe('5');
      expect(await say('logs', 'far')).toContain('got this');
      ok(await bed.docker(3, 'image', 'inspect', await say('commit', 'far')));
      await say('rm', 'h3/far');
      expect(await containersOf(bed)).toEqual([]);
    });
  });

  it('lists all hosts, and tells containers of the same name apart', async () => {
    await Promise.all([start(1, 'web'), start(2, 'web'), start(2, 'twin'), start(3, 'twin', 'true')]);
    await start(3, 'only');
    for (const cli of DOCKER_CLIS)
      await poll(() => namesAt(1, [], { cli })).toBe('h1/web h2/twin h2/web only');
    await poll(() => namesAt(2, ['--all', '--filter=name=twin'])).toBe('h2/twin h3/twin');
    await poll(() => namesAt(1, ['--all', '--filter=node=h3'])).toBe('h3/twin only');
    await poll(() => namesAt(1, ['--all', '--filter=node=h3', '--filter=before=only'])).toBe('h3/twin');
    await poll(() => namesAt(3, ['--last=1'])).toBe('only');
    expect(ok(await docker(['exec', 'web', 'hostname']))).toBe('h1');
    expect(ok(await docker(['exec', 'h2/web', 'hostname']))).toBe('h2');
    await poll(() => errorOf('logs', 'twin')).toMatch(/h2\/twin.*h3\/twin/);
    expect(await errorOf('logs', 'none')).toContain('No such container: none');
    expect(await errorOf('ps', '--filter=colour=red')).toMatch(/invalid filter 'colour'/i);
  });

  it('prefers a name on another host to the beginning of an id on this one', async () => {
    const name = (await start(1, 'near')).slice(0, 2);
    await start(2, name);
    expect(ok(await docker(['exec', name, 'hostname']))).toBe('h2');
  });

  it('reaches other hosts while its own engine is down, but does not guess what a name means', async () => {
    await start(2, 'far');
    await bed.stopEngine(1);
    await poll(() => namesAt(1)).toBe('far');
    await poll(() => errorOf('kill', 'far')).toContain('h2/far');
    expect(ok(await docker(['exec', 'h2/far', 'hostname']))).toBe('h2');
  });

  it('leaves out hung engines with a warning, also its own', async () => {
    await start(2, 'far');
    for (const { host, enginePid = Number.NaN } of bed.status()) {
      if (host.index === 2) continue;
      process.kill(enginePid, 'SIGSTOP');
      onTestFinished(() => void process.kill(enginePid, 'SIGCONT'));
    }
    await poll(() => namesAt(1)).toBe('far');
    await poll(async () => (await open('/containers/json')).resume().headers.warning).toMatch(
      /\bh1\b.*\bh3\b/,
    );
    await poll(() => errorOf('kill', 'far')).toContain('h2/far');
  });

  it('sees one host alone by a header or a path', async () => {
    await start(1, 'near');
    const env = { DOCKER_CONFIG: join(bed.host(1).dir, 'only-h2') };
    mkdirSync(env.DOCKER_CONFIG, { recursive: true });
    writeFileSync(join(env.DOCKER_CONFIG, 'config.json'), '{"HttpHeaders":{"X-Shoal-Node":"h2"}}');
    ok(await docker(['create', '--name=sent', BUSYBOX_IMAGE], { env }));
    expect(await containersOf(bed)).toContainEqual(expect.objectContaining({ host: 2, name: 'sent' }));
    await poll(() => namesAt(1, ['--all'], { env })).toBe('sent');
    await poll(async () =>
      JSON.parse(await text(await open('/node/h2/v1.41/containers/json?all=1'))),
    ).toMatchObject([{ Names: ['/sent'] }]);
    expect((await open('/node/h9/containers/json')).resume().statusCode).toBe(404);
  });

  it('tells past events of all hosts in the order of time', async () => {
    const since = `--since=${(Date.now() / 1000).toFixed(3)}`;
    for (const index of [3, 1, 2]) await start(index, `at${index}`);
    const format = '{{.Actor.Attributes.name}}@{{index .Actor.Attributes "node.name"}}';
    const args = ['events', since, '--until=0s', '--filter=event=start', '--format', format];
    for (const cli of DOCKER_CLIS)
      await poll(async () => ok(await docker(args, { cli }))).toBe('at3@h3\nat1@h1\nat2@h2');
  });

  it.skipIf(withoutSshd || !userInfo().shell?.endsWith('/bash'))(
    'needs only ssh from another machine',
    async () => {
      await start(2, 'far');
      const { dir, shoalSocket, dockerSocket } = bed.host(1);
      const [BASHRC, before] = [join(dir, '.bashrc'), '[ -z "$PS1" ] && return\n'];
      const installer = (steps: string) =>
        must(['sh', '-c', `${INSTALLER_FUNCTIONS}\nBASHRC=${BASHRC}\n${steps}`], {
          env: { SHOAL_SOCKET: shoalSocket },
        });
      writeFileSync(BASHRC, before);
      await installer('write_ssh_line');
      const sshd = await startSshd({ HOME: dir, DOCKER_HOST: `unix://${dockerSocket}` });
      onTestFinished(sshd.close);
      const env = { ...sshd.env, DOCKER_CONFIG: join(dir, 'laptop') };
      await must(['docker', 'context', 'create', 'prod', '--docker', `host=${sshd.address}`], { env });
      for (const cli of DOCKER_CLIS) {
        const argv = [cli, '--context=prod', 'exec', '-i', 'far', 'sh', '-c', 'hostname; cat'];
        expect(ok(await reaching(() => run(argv, { env, input: 'typed' })))).toBe('h2\ntyped');
      }
      expect(
        await must(['ssh', sshd.address, 'docker ps --quiet'], { env }),
        'other commands see the engine',
      ).toBe('');
      await installer('remove_ssh_line');
      expect(readFileSync(BASHRC, 'utf8')).toBe(before);
    },
  );

  it('works on both sides of a partition, and brings the missed events afterwards', async () => {
    const events = await follow(`/events?filters=${encodeURIComponent('{"event":["start","warning"]}')}`);
    await Promise.all([start(1, 'one'), start(2, 'two'), start(3, 'three')]);
    await poll(() => events.text).toContain('"three"');
    await bed.partition([[1], [2, 3]]);
    expect(await namesAt(1)).toBe('one');
    await poll(() => namesAt(2)).toBe('three two');
    expect(ok(await reaching(() => dockerAt(bed.host(2), ['exec', 'three', 'hostname'])))).toBe('h3');
    await start(3, 'missed');
    await poll(() => events.text).toMatch(/"Action":"warning".*\bh3\b/);
    await bed.healAll();
    await poll(() => events.text).toContain('"missed"');
    expect(events.text.match(/"(three|missed)"/g)).toEqual(['"three"', '"missed"']);
  });

  it('works on the last host, names the lost ones, and ends the streams from them', async () => {
    await Promise.all([start(1, 'one'), start(2, 'two'), start(3, 'three')]);
    const logs = await Promise.all(
      ['two', 'three'].map((name) =>
        until(`the log of ${name} is open`, scene.HEAL_MS, async () => {
          const { answer } = await follow(`/containers/${name}/logs?stdout=1&follow=1`);
          return answer.statusCode === 200 ? answer : null;
        }),
      ),
    );
    await bed.kill(2);
    bed.freeze(3);
    const list = await open('/containers/json');
    expect(JSON.parse(await text(list))).toMatchObject([{ Names: ['/one'] }]);
    for (const name of ['h2', 'h3']) expect(list.headers.warning).toContain(name);
    expect(await errorOf('logs', 'h2/two')).toMatch(/\bh2\b(?!\/)/);
    expect(ok(await docker(['exec', 'one', 'hostname']))).toBe('h1');
    await poll(() => logs.map(({ destroyed, complete }) => destroyed && !complete)).toEqual([true, true]);
  });
});
