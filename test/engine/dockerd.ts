import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import Docker from 'dockerode';
import { defaultDocker, mountCommand, STORE_FLAGS } from '../hosts/docker-choice.ts';
import { fetchNewerDocker } from '../hosts/newer-docker.ts';

/** Starts a Docker engine for one test, in its own namespaces: mounts, network, names and processes. */
export interface TestDockerd {
  url: string;
  socket: string;
  docker: Docker;
  /** kills the daemon with SIGKILL: its containers' processes live until the next daemon removes them */
  kill(): Promise<void>;
  /** stops the daemon as systemd does: it ends its containers first */
  stop(): Promise<void>;
  /** ends everything at once, containers too, like a loss of power */
  killAll(): Promise<void>;
  /** starts the daemon (again) with more flags, and waits until it answers */
  start(flags?: string[]): Promise<void>;
  /** stops every process of the engine until `thaw`; resolves once all stand still */
  freeze(): Promise<void>;
  thaw(): void;
  /** removes all containers */
  clear(): Promise<void>;
  close(): Promise<void>;
}

/**
 * Kills all processes, which are stopped first so that none notices the end of another. The `cat` holds the
 * namespaces (see openSpace).
 */
const END_ALL =
  'kill -STOP -1; for p in /proc/[2-9]* /proc/1?*; do ' +
  'test "$p" = /proc/$$ -o "$(cat $p/comm)" = cat || kill -9 $(basename $p); done 2>/dev/null; kill -CONT -1';

export const TEST_IMAGE = 'shoal-test/busybox:latest';

/** Returns why this machine cannot run a private dockerd, or null. */
export function whyNoDockerd(): string | null {
  if (process.platform !== 'linux') return 'a private dockerd needs Linux';
  if (process.getuid?.() !== 0) return 'a private dockerd needs root';
  for (const tool of ['dockerd', 'containerd', 'unshare', 'nsenter', 'ip', 'busybox']) {
    if (!pathOf(tool)) return `a private dockerd needs ${tool}`;
  }
  return null;
}

function pathOf(tool: string): string | undefined {
  const folders = [...(process.env.PATH ?? '').split(':'), '/usr/sbin', '/sbin'];
  return folders.map((folder) => join(folder, tool)).find((path) => existsSync(path));
}

export async function raiseDockerd(): Promise<TestDockerd> {
  const choice = defaultDocker();
  if (choice !== 'old') await fetchNewerDocker();
  const dir = mkdtempSync(join(tmpdir(), 'shoal-dockerd-'));
  const socket = join(dir, 'docker.sock');
  const docker = new Docker({ socketPath: socket });
  const cgroup = `/shoal-test-${process.pid}`;
  const space = await openSpace(mountCommand(choice));
  let daemon: ChildProcess | null = null;

  async function start(flags: string[] = []): Promise<void> {
    rmSync(join(dir, 'docker.pid'), { force: true });
    const inside = ['-t', String(space.pid), '-m', '-n', '-u', '-p', 'dockerd'];
    const files = [
      '--data-root',
      join(dir, 'data'),
      '--exec-root',
      join(dir, 'exec'),
      '-p',
      join(dir, 'docker.pid'),
    ];
    const options = ['-H', `unix://${socket}`, '--cgroup-parent', cgroup, '--log-level', 'error'];
    const child = spawn('nsenter', [...inside, ...files, ...options, ...STORE_FLAGS[choice], ...flags], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let complaints = '';
    child.stderr?.on('data', (chunk) => {
      complaints = `${complaints}${chunk}`.slice(-2000);
    });
    daemon = child;
    await eventually('dockerd to answer', 180_000, async () => {
      if (child.exitCode !== null) throw new Error(`dockerd ended at once: ${complaints}`);
      return docker.ping().then(Boolean, () => false);
    });
  }

  function signal(name: NodeJS.Signals): void {
    for (const pid of childrenOf(daemon?.pid)) process.kill(pid, name);
    // nsenter stops itself with its child, but does not continue by itself.
    if (name === 'SIGCONT') daemon?.kill('SIGCONT');
  }

  async function end(by: NodeJS.Signals): Promise<void> {
    const child = daemon;
    if (!child || child.exitCode !== null) return;
    const ended = new Promise((resolve) => child.once('exit', resolve));
    signal(by);
    await ended;
  }

  /**
   * Freezes the daemon. The signal stops one thread after the other, and the last ones may still answer a
   * call.
   */
  async function freeze(): Promise<void> {
    signal('SIGSTOP');
    await eventually('dockerd to stand still', 180_000, () => childrenOf(daemon?.pid).every(isStopped));
  }

  async function killAll(): Promise<void> {
    const child = daemon;
    const ended = new Promise((resolve) => child?.once('exit', resolve));
    spawnSync('nsenter', ['-t', String(space.pid), '-m', '-p', 'sh', '-c', END_ALL]);
    // See `signal`.
    child?.kill('SIGCONT');
    await ended;
  }

  async function clear(): Promise<void> {
    const left = await docker.listContainers({ all: true, abortSignal: AbortSignal.timeout(5_000) });
    await Promise.all(left.map(({ Id }) => docker.getContainer(Id).remove({ force: true })));
  }

  async function close(): Promise<void> {
    signal('SIGCONT');
    await clear().catch(() => undefined);
    await space.close();
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
    await removeCgroups(cgroup);
  }

  try {
    await start();
    await importImage(docker, dir);
  } catch (err) {
    await close();
    throw err;
  }
  const kill = () => end('SIGKILL');
  const stop = () => end('SIGTERM');
  const thaw = () => signal('SIGCONT');
  return { url: `unix://${socket}`, socket, docker, kill, stop, killAll, start, freeze, thaw, clear, close };
}

/**
 * Opens namespaces that one process holds, which ends when its input does. Whatever happens to this test, the
 * kernel then kills everything inside and removes mounts and links.
 */
async function openSpace(mountDocker: string): Promise<{ pid: number; close(): Promise<void> }> {
  const setUp = `${mountDocker} && hostname shoal-test && ip link set lo up && mount -t tmpfs tmpfs /run && echo ready`;
  // The shell is process 1 there. It must wait for orphans, or a killed containerd would still seem to live.
  const hold = 'exec 4<&0; cat <&4 >/dev/null & wait $!';
  const flags = [
    '-m',
    '-n',
    '-u',
    '-p',
    '--fork',
    '--kill-child',
    '--mount-proc',
    '--propagation',
    'private',
  ];
  const holder = spawn('unshare', [...flags, 'sh', '-c', `${setUp} || exit 1; ${hold}`], {
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  const ended = new Promise<void>((resolve) => holder.once('exit', () => resolve()));
  const ready = new Promise<boolean>((resolve) => {
    holder.stdout.once('data', () => resolve(true));
    holder.once('exit', () => resolve(false));
  });
  if (!(await ready)) throw new Error(`no namespaces here: ${holder.stderr.read() ?? ''}`);
  const [pid] = childrenOf(holder.pid);
  if (pid === undefined) throw new Error('the process that holds the namespaces is gone');
  return {
    pid,
    async close() {
      holder.stdin.end();
      await ended;
    },
  };
}

function childrenOf(pid: number | undefined): number[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);
  } catch {
    return [];
  }
}

function isStopped(pid: number): boolean {
  const threads = readdirSync(`/proc/${pid}/task`);
  return threads.every((thread) =>
    /^State:\tT/m.test(readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8')),
  );
}

/** Imports an image with only busybox in it, since no registry can be asked. */
async function importImage(docker: Docker, dir: string): Promise<void> {
  const root = join(dir, 'root');
  const bin = join(root, 'bin');
  mkdirSync(bin, { recursive: true });
  for (const folder of ['tmp', 'etc', 'proc', 'sys', 'dev']) mkdirSync(join(root, folder));
  copyFileSync(pathOf('busybox') ?? '', join(bin, 'busybox'));
  for (const tool of ['sh', 'sleep', 'touch', 'rm', 'test', 'echo', 'cat', 'tail', 'true']) {
    symlinkSync('busybox', join(bin, tool));
  }
  const tar = join(dir, 'root.tar');
  execFileSync('tar', ['cf', tar, '-C', root, '.']);
  const [repo, tag] = TEST_IMAGE.split(':');
  const progress = await docker.importImage(tar, { repo, tag });
  // The import is done when its progress ends.
  await finished(progress.resume());
}

/** Removes the control groups. The kernel frees a group only some time after its last process. */
async function removeCgroups(cgroup: string): Promise<void> {
  const all = ['/sys/fs/cgroup', '-depth', '-type', 'd', '-path', `/sys/fs/cgroup*${cgroup}*`];
  const find = (...more: string[]) => spawnSync('find', [...all, ...more], { encoding: 'utf8' }).stdout;
  await eventually(`the control groups ${cgroup} to be free`, 180_000, () => {
    find('-exec', 'rmdir', '{}', '+');
    return find() === '';
  });
}

/**
 * Waits until a container's program has made the file /ready. The kernel drops a signal that comes before the
 * first program of a container can handle it.
 */
export async function untilReady(docker: Docker, name: string): Promise<void> {
  const Cmd = ['sh', '-c', 'until test -f /ready; do sleep 0.05; done'];
  const waiting = await docker.getContainer(name).exec({ Cmd, AttachStdout: true });
  await finished((await waiting.start({})).resume());
}

export async function eventually(
  what: string,
  ms: number,
  condition: () => Promise<boolean> | boolean,
): Promise<void> {
  const deadline = performance.now() + ms;
  while (!(await condition())) {
    if (performance.now() > deadline) throw new Error(`waited ${ms} ms in vain for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
