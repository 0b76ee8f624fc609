/** Runs one command of unmodified restic in a container of this host. */
import { createHash, randomBytes } from 'node:crypto';
import { dirname } from 'node:path/posix';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { RESTIC_IMAGE, repositoryKind } from '../../../protocol/base/formats/backups.ts';
import { RESTIC_LABEL } from '../../../protocol/base/formats/labels.ts';
import { shellQuote } from '../../../protocol/base/text/shell-word.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { dockerodeOptions } from '../../drivers/engine/docker/client.ts';
import { type DockerApi, getField, isStatus } from '../../drivers/engine/docker/connection.ts';
import { demuxStream } from '../../drivers/engine/docker/frames.ts';
import { ensureImage } from '../../drivers/engine/docker/image.ts';
import { createPuller } from '../../drivers/engine/docker/pull.ts';
import { ENGINE_TIMING } from '../../drivers/engine/timing.ts';
import { waitForStreamDrain } from '../../drivers/engine/writing.ts';
import { registryLoginReader } from '../../drivers/files/from-core.ts';
import type { Loop } from '../../loop/loop.ts';
import { REPO_MOUNT, type ResticCredentials, resticCredentials } from './access.ts';
import { ResticFailed, resticErrorMessage, whyResticCannotOpen } from './failure.ts';

export interface ResticContext {
  loop: Pick<Loop, 'read'>;
  /** null: the engine is not Docker */
  docker: DockerApi | null;
  closing: AbortSignal;
}

export interface ResticOptions {
  /** `source`: a path of this host */
  mounts?: { source: string; target: string; isWritable?: boolean }[];
  /** small files by their path in the container, where they are kept in a tmpfs */
  files?: Record<string, string>;
  input?: AsyncIterable<Uint8Array>;
  /** takes the output, which is otherwise returned */
  onOutput?(bytes: Uint8Array): void | Promise<void>;
  signal?: AbortSignal | undefined;
  /** the name by which `stopRestic` finds the container */
  owner?: string;
  /** a person or a deploy waits for this command */
  isAwaited?: boolean | undefined;
}

/**
 * The first line of the input writes the secrets, so neither `docker inspect` nor a disk has them (rule G5).
 */
const SCRIPT = `umask 077 && IFS= read -r line && eval "$line" && umask 022 || exit
exec 3<&0
restic "$@" <&3 &
trap 'kill $!; wait' TERM
wait $!`;
/**
 * `restic unlock` treats a lock as stale if the lock has restic's own host name and a pid that no process
 * has. All commands of one owner on one host have the same host name and a low pid above 1. This line uses up
 * those pids first.
 */
const SKIP_IDS = 'n=0; while [ $((n += 1)) -le 100 ]; do (:); done\n';
/** Time for restic to remove its lock. */
const STOP_SECONDS = 10;

function firstLine({ files, env }: ResticCredentials): string {
  const writes = Object.entries(files).map(
    ([path, content]) => `echo ${Buffer.from(content).toString('base64')} | base64 -d >${shellQuote(path)}`,
  );
  const exports = Object.entries(env).map(([name, value]) => `export ${name}=${shellQuote(value)}`);
  return `${[...writes, ...exports].join(' && ')}\n`;
}

function hostnameOf({ loop }: ResticContext, { owner = '' }: ResticOptions): string {
  const hash = createHash('sha256').update(`${loop.read(({ self }) => self)} ${owner}`);
  return `shoal-${hash.digest('hex').slice(0, 16)}`;
}

function bodyOf(
  { to, image }: ResticRepo,
  access: ResticCredentials,
  args: string[],
  options: ResticOptions,
): object {
  const own = repositoryKind(to) === 'folder' ? [{ source: to, target: REPO_MOUNT, isWritable: true }] : [];
  return {
    Image: image ?? RESTIC_IMAGE,
    Entrypoint: ['sh', '-c', args[0] === 'unlock' ? SKIP_IDS + SCRIPT : SCRIPT, 'sh'],
    Cmd: [...access.flags, ...args],
    User: '0',
    // With this rate, restic reports its progress in spite of --quiet.
    Env: ['RESTIC_CACHE_DIR=/tmp/cache', ...(args[0] === 'backup' ? ['RESTIC_PROGRESS_FPS=1'] : [])],
    Labels: { [RESTIC_LABEL]: options.owner ?? '' },
    OpenStdin: true,
    StdinOnce: true,
    AttachStdin: true,
    HostConfig: {
      NetworkMode: 'host',
      UsernsMode: 'host',
      AutoRemove: true,
      LogConfig: { Type: 'none' },
      // Tasks get the processor first, unless somebody is waiting.
      CpuShares: options.isAwaited ? 1024 : 128,
      SecurityOpt: ['no-new-privileges', 'label=disable'],
      Tmpfs: Object.fromEntries(Object.keys(access.files).map((path) => [dirname(path), ''])),
      Mounts: [...own, ...(options.mounts ?? [])].map(({ source, target, isWritable }) => ({
        Type: 'bind',
        Source: source,
        Target: target,
        ReadOnly: !isWritable,
      })),
    },
  };
}

function dockerOf({ docker }: ResticContext): DockerApi {
  if (docker) return docker;
  throw new Error('restic needs Docker, but this host uses a different engine');
}

const stop = (docker: DockerApi, id: string): Promise<unknown> =>
  docker
    .call('stop restic', ENGINE_TIMING.removeMs, (engine) =>
      engine.getContainer(id).stop({ t: STOP_SECONDS }),
    )
    .catch((error) => (isStatus(error, 304) || isStatus(error, 404) ? undefined : Promise.reject(error)));

/** Stops the commands that an earlier agent has left running. */
export async function stopRestic(host: ResticContext, owner: string): Promise<void> {
  const docker = dockerOf(host);
  const filters = JSON.stringify({ label: [`${RESTIC_LABEL}=${owner}`] });
  const found = await docker.call<{ Id: string }[]>('list containers', ENGINE_TIMING.callMs, (engine) =>
    engine.listContainers({ filters }),
  );
  await Promise.all(found.map(({ Id }) => stop(docker, Id)));
}

async function create(host: ResticContext, { to, image = RESTIC_IMAGE }: ResticRepo, body: object) {
  const docker = dockerOf(host);
  await ensureImage(
    docker,
    image,
    ENGINE_TIMING.callMs,
    createPuller(docker, ENGINE_TIMING, registryLoginReader(host.loop)),
  ).catch((error) => Promise.reject(new Error(`image ${image} cannot be pulled: ${firstLineOf(error)}`)));
  const name = `shoal-restic-${randomBytes(6).toString('hex')}`;
  try {
    const made = await docker.call<{ id: string }>(`create ${name}`, ENGINE_TIMING.createMs, (engine) =>
      engine.createContainer(dockerodeOptions(body, { name })),
    );
    return made.id;
  } catch (error) {
    if (!firstLineOf(error).endsWith(`path does not exist: ${to.replace(/\/$/, '')}`)) throw error;
    throw new Error(`the folder ${to} does not exist: create or mount it`);
  }
}

async function feed(socket: Duplex, line: string, input: ResticOptions['input']): Promise<void> {
  socket.write(line);
  for await (const bytes of input ?? []) {
    if (!socket.writable) return;
    if (!socket.write(bytes)) await waitForStreamDrain(socket);
  }
  socket.end();
}

/**
 * Returns the output of restic. Throws a one-line error, which is a `ResticFailed` if restic's exit code is
 * not 0.
 */
export async function runRestic(
  host: ResticContext,
  repository: ResticRepo,
  args: string[],
  options: ResticOptions = {},
): Promise<string> {
  const docker = dockerOf(host);
  const secrets = resticCredentials(repository);
  const access = { ...secrets, files: { ...secrets.files, ...options.files } };
  const [failed, over] = [new AbortController(), new AbortController()];
  const signal = AbortSignal.any([failed.signal, host.closing, options.signal ?? failed.signal]);
  signal.throwIfAborted();
  const body = { ...bodyOf(repository, access, args, options), Hostname: hostnameOf(host, options) };
  const id = await create(host, repository, body);
  const post = (action: string, query: Record<string, string> = {}) =>
    ({ method: 'POST', path: `/containers/${id}/${action}`, query }) as const;
  let socket: Duplex | undefined;
  try {
    const streams = { stream: '1', stdin: '1', stdout: '1', stderr: '1' };
    socket = await docker.hijack('attach to restic', ENGINE_TIMING.startMs, post('attach', streams));
    socket.on('error', () => undefined);
    const waiting = post('wait', { condition: 'removed' });
    const exit = json(await docker.open('wait for restic', ENGINE_TIMING.callMs, over.signal, waiting));
    exit.catch(() => undefined);
    await docker.call('start restic', ENGINE_TIMING.startMs, post('start'));
    signal.throwIfAborted();
    signal.addEventListener('abort', () => void stop(docker, id).catch(() => undefined), {
      signal: over.signal,
    });
    const fed = feed(socket, firstLine(access), options.input).catch((error) => failed.abort(error));
    const { output, errors } = await listen(socket, options, failed);
    const code = Number(getField(await exit, 'StatusCode'));
    if (code === 0) await fed;
    signal.throwIfAborted();
    if (code !== 0) throw new ResticFailed(code, resticErrorMessage(errors, code, repository));
    return output;
  } catch (error) {
    await docker
      .call('remove restic', ENGINE_TIMING.removeMs, (engine) =>
        engine.getContainer(id).remove({ force: true }),
      )
      .catch(() => undefined);
    throw error;
  } finally {
    over.abort();
    socket?.destroy();
  }
}

async function listen(socket: Duplex, { onOutput }: ResticOptions, failed: AbortController) {
  const chunks: Uint8Array[] = [];
  let errors = '';
  for await (const { stream, bytes } of demuxStream(socket)) {
    if (stream === 'stderr') errors = (errors + bytes.toString()).slice(-8_000);
    else if (onOutput) await onOutput(bytes);
    else chunks.push(bytes);
    const why = stream === 'stderr' && whyResticCannotOpen(errors);
    if (why) failed.abort(new ResticFailed(1, why));
  }
  return { output: Buffer.concat(chunks).toString(), errors };
}
