/**
 * Docker's API as far as procedures use it beside the engine: the containers of Compose, and those of restic.
 */
import { Duplex, PassThrough } from 'node:stream';
import type { EngineCall } from '../../../../agent/drivers/engine/docker/client.ts';
import type { DockerApi } from '../../../../agent/drivers/engine/docker/connection.ts';
import { CLAIM_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { after, type World } from '../../../../sim/world/world.ts';
import { addContainer, type Container, type Dockerd, endContainer } from './engine.ts';
import { ask, enter, type Life, outside } from './life.ts';
import { type Repository, restic } from './restic.ts';

export interface Docker extends Dockerd {
  world: World;
  repository: Repository;
  /** restart policies by the name of the container */
  policies: Map<string, string>;
  /** the containers of restic that have not ended */
  restics: Map<string, Restic>;
}

interface Restic {
  body: { Cmd: string[]; Labels: object; HostConfig: { Mounts: { Source: string }[] } };
  isRunning: boolean;
  socket: Duplex;
  waited: PassThrough;
  start(): void;
  end(code: number, output?: unknown): void;
}

const RESTIC_MS = 20;

/** Like a real container, this one goes on when its agent dies. */
function createRestic(life: Life, docker: Docker, id: string, body: Restic['body']): Restic {
  let line = '';
  const write = (bytes: Buffer, _: unknown, done: () => void): void => {
    line += bytes;
    done();
  };
  const soon = (run: () => void): void =>
    after(docker.world, RESTIC_MS, () => docker.restics.has(id) && outside(run));
  function go(run: ReturnType<typeof restic>): void {
    const { done, value } = run.next();
    if (done) return own.end(...value);
    if (!life.isDead) life.onStep(value);
    soon(() => go(run));
  }
  function begin(): void {
    const written = [...line.matchAll(/echo (\S+) \| base64 -d >(\S+)/g)];
    const given = Object.fromEntries(written.map(([, text = '', path]) => [path, atob(text)]));
    const mounted = body.HostConfig.Mounts.at(-1)?.Source ?? '';
    if (line === '') own.end(1);
    else go(restic(docker.repository, { args: body.Cmd, given, mounted }));
  }
  const own: Restic = {
    ...{
      body,
      isRunning: false,
      socket: new Duplex({ read: () => undefined, write }),
      waited: new PassThrough(),
    },
    start() {
      own.isRunning = true;
      soon(begin);
    },
    end(code, output = '') {
      docker.restics.delete(id);
      const bytes = Buffer.from(JSON.stringify(output));
      const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, 0]);
      header.writeUInt32BE(bytes.length, 4);
      if (!life.isDead && ['init', 'backup', 'restore'].includes(body.Cmd[0]!))
        life.onStep(`restic ${body.Cmd[0]}`);
      enter(life, () => {
        for (const piece of [header, bytes, null]) own.socket.push(piece);
        own.waited.end(JSON.stringify({ StatusCode: code }));
      });
    },
  };
  return own;
}

const labelsOf = ({ labels, seen }: Container): Record<string, string> =>
  seen.claim ? { ...labels, [CLAIM_LABEL]: seen.claim } : labels;

function list(docker: Docker, { filters }: { filters: string }): object[] {
  const restics = [...docker.restics].filter(([, { isRunning }]) => isRunning);
  return [
    ...restics.map(([Id, { body }]) => ({ Id, Labels: body.Labels })),
    ...[...docker.containers].map(([Id, one]) => ({ Id, State: one.seen.state, Labels: labelsOf(one) })),
  ].filter(({ Labels }) =>
    JSON.parse(filters).label.every(
      (wanted: string) =>
        wanted in Labels || Object.entries(Labels).some((pair) => pair.join('=') === wanted),
    ),
  );
}

function containerOf(life: Life, docker: Docker, name: string): object {
  const endRestic = () => ask(life, () => docker.restics.get(name)?.end(143));
  const found = docker.containers.get(name);
  if (!found) return { stop: endRestic, remove: endRestic };
  const volumes = found.volumes.map((volume) => ({ name: volume, mayCreate: false }));
  const isRunning = found.seen.state === 'running';
  return {
    inspect: () =>
      ask(life, () => ({
        ...{ Id: name, Name: `/${name}`, Image: 'id', State: { Running: isRunning } },
        Config: { Labels: found.labels },
        HostConfig: { RestartPolicy: { Name: docker.policies.get(name), MaximumRetryCount: 0 } },
        Mounts: found.volumes.map((Name) => ({ Type: 'volume', Name, Destination: `/${Name}`, RW: true })),
      })),
    update: ({ RestartPolicy: { Name } }: { RestartPolicy: { Name: string } }) =>
      ask(life, () => docker.policies.set(name, Name), `give ${name} the policy ${Name}`),
    stop: () => ask(life, () => endContainer(found), `stop ${name}`),
    start: () =>
      ask(
        life,
        () => isRunning || addContainer(docker, { ...found, name, claim: '', volumes }),
        `start ${name}`,
      ),
  };
}

export function fakeDocker(life: Life, docker: Docker): DockerApi {
  const dockerode = {
    getImage: (name: string) => ({ inspect: () => ask(life, () => ({ Id: name.split(':').at(-1) })) }),
    getContainer: (name: string) => containerOf(life, docker, name),
    listContainers: (query: { filters: string }) => ask(life, () => list(docker, query)),
    createContainer: ({ _body, _query: { name: id } }: { _body: Restic['body']; _query: { name: string } }) =>
      ask(life, () => docker.restics.set(id, createRestic(life, docker, id, _body)) && { id }),
  };
  function answer(request: EngineCall): Promise<unknown> {
    if (typeof request === 'function') return request(dockerode as never);
    const [, kind, id = '', action] = request.path.split('/');
    return ask(life, () => {
      if (kind === 'images') return { Id: 'id' };
      const found = docker.restics.get(id)!;
      if (action === 'start') found.start();
      return action === 'attach' ? found.socket : found.waited;
    });
  }
  const call = (...args: unknown[]) => answer(args.at(-1) as EngineCall) as never;
  return { call, open: call, hijack: call, close: () => undefined };
}
