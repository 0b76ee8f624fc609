import { readFile } from 'node:fs/promises';
import type { EngineInfo } from '../../../../protocol/base/engine.ts';
import type { Traits } from '../requirements.ts';
import type { EngineCall } from './client.ts';
import { confinementIn } from './confinement.ts';
import { type Connection, field, nullIfMissing, text } from './connection.ts';

/** Reads the engine's version and resources. Rejects with CallFailed if it does not answer. */
export async function readInfo(connection: Connection, callMs: number): Promise<EngineInfo> {
  const ask = (what: string, call: EngineCall) => connection.call(what, callMs, call);
  const [info, version, startId] = await Promise.all([
    ask('return its system info', (docker) => docker.info()),
    ask('report its version', (docker) => docker.version()),
    readStartId(connection, callMs),
  ]);
  const labels = labelsIn(field(info, 'Labels'));
  return {
    kind: 'docker',
    version: text(version, 'Version') ?? '',
    startId,
    os: text(info, 'OSType') ?? '',
    arch: text(info, 'Architecture') ?? '',
    memoryBytes: Number(field(info, 'MemTotal') ?? 0),
    nanoCpus: Number(field(info, 'NCPU') ?? 0) * 1e9,
    root: text(info, 'DockerRootDir') ?? '',
    // containerd keeps its store there, whatever Docker's `data-root` says.
    ...(String(field(info, 'DriverStatus')).includes('io.containerd.snapshotter') && {
      imagesRoot: '/var/lib/containerd',
    }),
    ...confinementIn(info),
    ...(labels.length > 0 && { labels: Object.fromEntries(labels) }),
  };
}

const MAX_LABELS = 100;

/** Reads `["zone=a"]`. */
const labelsIn = (given: unknown): [name: string, value: string][] =>
  (Array.isArray(given) ? given : []).slice(0, MAX_LABELS).map((label) => {
    const [name = '', ...value] = String(label).slice(0, 1_000).split('=');
    return [name, value.join('=')];
  });

/** Reads the engine's runtimes, OS and architecture, which decide which services it can run. */
export async function readTraits(connection: Connection, callMs: number): Promise<Traits> {
  const info = await connection.call('return its system info', callMs, (docker) => docker.info());
  return {
    runtimes: Object.keys(Object(field(info, 'Runtimes'))),
    os: text(info, 'OSType') ?? '',
    arch: text(info, 'Architecture') ?? '',
  };
}

/**
 * Returns an id that changes with every start of the engine: the id of the default bridge network, which each start
 * recreates. Without that network the id changes with each boot of the machine.
 */
export async function readStartId(connection: Connection, callMs: number): Promise<string> {
  const ask = (what: string, call: EngineCall) => connection.call(what, callMs, call);
  const bridge = await ask('show its default network', (docker) =>
    docker.getNetwork('bridge').inspect(),
  ).catch(nullIfMissing);
  return (
    text(bridge, 'Id') ??
    `${text(await ask('return its system info', (docker) => docker.info()), 'ID')}@${await bootId()}`
  );
}

/** Changes with each boot of this machine; empty if the kernel does not report it. */
async function bootId(): Promise<string> {
  const id = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '');
  return id.trim();
}
