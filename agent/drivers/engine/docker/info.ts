import { readFile } from 'node:fs/promises';
import type { EngineInfo } from '../../../../protocol/base/engine.ts';
import type { EngineTraits } from '../requirements.ts';
import type { EngineCall } from './client.ts';
import { parseConfinement } from './confinement.ts';
import { type DockerApi, getField, nullIf404, stringField } from './connection.ts';

/** Reads the engine's version and resources. Rejects with DockerFailed if it does not answer. */
export async function readEngineInfo(connection: DockerApi, callMs: number): Promise<EngineInfo> {
  const ask = (what: string, call: EngineCall) => connection.call(what, callMs, call);
  const [info, version, startId] = await Promise.all([
    ask('return its system info', (docker) => docker.info()),
    ask('report its version', (docker) => docker.version()),
    readEngineStartId(connection, callMs),
  ]);
  const labels = labelsIn(getField(info, 'Labels'));
  return {
    kind: 'docker',
    version: stringField(version, 'Version') ?? '',
    startId,
    os: stringField(info, 'OSType') ?? '',
    arch: stringField(info, 'Architecture') ?? '',
    memoryBytes: Number(getField(info, 'MemTotal') ?? 0),
    nanoCpus: Number(getField(info, 'NCPU') ?? 0) * 1e9,
    root: stringField(info, 'DockerRootDir') ?? '',
    // containerd keeps its store there, whatever Docker's `data-root` says.
    ...(String(getField(info, 'DriverStatus')).includes('io.containerd.snapshotter') && {
      imagesRoot: '/var/lib/containerd',
    }),
    ...parseConfinement(info),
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
export async function readEngineTraits(connection: DockerApi, callMs: number): Promise<EngineTraits> {
  const info = await connection.call('return its system info', callMs, (docker) => docker.info());
  return {
    runtimes: Object.keys(Object(getField(info, 'Runtimes'))),
    os: stringField(info, 'OSType') ?? '',
    arch: stringField(info, 'Architecture') ?? '',
  };
}

/**
 * Returns an id that changes with every start of the engine: the id of the default bridge network, which each
 * start recreates. Without that network the id changes with each boot of the machine.
 */
export async function readEngineStartId(connection: DockerApi, callMs: number): Promise<string> {
  const ask = (what: string, call: EngineCall) => connection.call(what, callMs, call);
  const bridge = await ask('show its default network', (docker) =>
    docker.getNetwork('bridge').inspect(),
  ).catch(nullIf404);
  return (
    stringField(bridge, 'Id') ??
    `${stringField(await ask('return its system info', (docker) => docker.info()), 'ID')}@${await bootId()}`
  );
}

/** Changes with each boot of this machine; empty if the kernel does not report it. */
async function bootId(): Promise<string> {
  const id = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '');
  return id.trim();
}
