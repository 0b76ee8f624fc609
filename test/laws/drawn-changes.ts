/** Draws commands whose services have the settings that shoal has something to say about. */
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command, DeployCommand } from '../../protocol/base/input.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { command, createMesh, runFor, runUntilTrue, stateOf } from '../../sim/mesh/mesh.ts';
import { withFindings } from '../../sim/workload/search.ts';

type Choose = <T>(...choices: T[]) => T;

const NFS = { DriverConfig: { Options: { type: 'nfs', o: 'addr=192.0.2.1', device: ':/files' } } };
const SOCKET = '/var/run/docker.sock';

function drawService(pick: Choose, stack: string, key: string): ServiceSpec {
  const rarely = <const T>(value: T): T | undefined => pick(value, undefined, undefined, undefined);
  const Name = `${stack}_${key}`;
  const volume = pick(Name, Name, `${Name}2`, null);
  const folder = rarely(`/srv/${Name}`);
  const Mounts = [
    volume && { Type: 'volume', Source: volume, Target: pick('/data', '/data', '/other') },
    rarely({ Type: 'bind', Source: SOCKET, Target: SOCKET, ReadOnly: true }),
    rarely({ Type: 'volume', Source: `${Name}_nfs`, Target: '/nfs', VolumeOptions: NFS }),
    folder && { Type: 'bind', Source: folder, Target: '/srv' },
  ].filter(Boolean);
  const port = { TargetPort: pick(22, 80), PublishedPort: pick(81, 82, 83, 84, 85), PublishMode: 'ingress' };
  const spec = {
    Name,
    Labels: {
      'com.docker.stack.namespace': stack,
      'shoal.host': pick(`http://${key}.${stack}.test`, undefined),
      'shoal.copies': volume ? rarely(`${volume}:copies=1,failover=auto`) : undefined,
      'shoal.shared-folders': folder && pick(`["${folder}"]`, undefined),
      'shoal.depends-on': key === 'web' ? pick(`${stack}_db:service_started:restart`, undefined) : undefined,
      'traefik.http.middlewares.a.basicauth.users': rarely('a'),
    },
    Mode: { Replicated: { Replicas: pick(1, 1, 2) } },
    TaskTemplate: {
      ContainerSpec: {
        Image: `${key}:${pick(1, 2)}`,
        Env: [pick('KEY=a', 'KEY=a', 'KEY=')],
        Mounts,
        Healthcheck: rarely({ Test: ['CMD', 'true'], StartInterval: 1e9 }),
      },
      Placement: rarely({ Constraints: pick(['node.labels.gpu==yes'], []) }),
    },
    UpdateConfig: rarely({ Order: 'start-first' }),
    EndpointSpec: rarely({ Ports: [port] }),
  };
  return JSON.parse(JSON.stringify(spec));
}

function drawCommand(pick: Choose): Command {
  const stack = pick('a', 'b');
  const service = `${stack}_${pick('db', 'web')}`;
  const services = pick(['db', 'web'], ['db', 'web'], ['db']).map((key) => drawService(pick, stack, key));
  const deploy: DeployCommand = { command: 'deploy', stack, services, prune: pick(true, false) };
  const rare = pick<Command>(
    { command: 'deploy', stack: null, services, exact: true },
    { command: 'deploy', stack: null, services: [drawService(pick, stack, 'own')], edit: 'new' },
    { ...deploy, expiresMs: 3_600_000 },
    { command: 'update', service, change: { image: 'other:1' } },
    { command: 'scale', service, replicas: pick(1, 3) },
    { command: 'rollback', service },
    { command: 'rollbackStack', stack, force: true },
    { command: 'stop', names: [service] },
    { command: 'removeStack', stack },
  );
  return pick(deploy, rare);
}

/**
 * Makes a mesh of two hosts. `informed` adds what the agent would look up, and `give` returns the answer's
 * data or its failure.
 */
export function meshForChanges(seed: number) {
  const random = createRandom(seed);
  const pick: Choose = (...choices) => choices[randomBelow(random, choices.length)]!;
  const mesh = createMesh({ hosts: 2, seed, range: parseAddressRange('10.208.0.0/21') ?? undefined });
  const host = mesh.hosts[0]!;
  runFor(mesh, 10_000);
  const informed = <C extends Command>(given: C): C =>
    ({ ...withFindings(mesh, host, given), confirm: 'all' }) as C;
  function give(given: Command): unknown {
    const answer = command(mesh, host, informed(given));
    runUntilTrue(mesh, 5_000, () => answer.result !== null);
    runFor(mesh, 3_000);
    return answer.result?.ok ? answer.result.data : answer.result?.failure;
  }
  return { draw: () => drawCommand(pick), informed, give, state: () => stateOf(host) };
}
