/** Starts whose name the engine refuses, before a connection that answers as Docker does. */

import { expect, test } from 'vitest';
import { BindMountLedger } from '../../agent/drivers/engine/bind-mount-ledger.ts';
import { createAttachGate } from '../../agent/drivers/engine/callers.ts';
import { type DockerApi, DockerFailed } from '../../agent/drivers/engine/docker/connection.ts';
import { createDockerFreezer } from '../../agent/drivers/engine/docker/freezes.ts';
import type { DefaultLogLimit } from '../../agent/drivers/engine/docker/log-limit.ts';
import type { ContainerNameHolder, DockerObserver } from '../../agent/drivers/engine/docker/observe.ts';
import { trackPrePauseHealth } from '../../agent/drivers/engine/docker/pauses.ts';
import { startDockerContainer } from '../../agent/drivers/engine/docker/start.ts';
import { ENGINE_TIMING } from '../../agent/drivers/engine/timing.ts';
import type { ObservedContainer } from '../../protocol/base/engine.ts';
import { HOST, MESH, plan } from './beds.ts';

const never = (): never => {
  throw new Error('nobody asks for this');
};

const container = (state: 'created' | 'running', claim = 'web.1|1'): ObservedContainer => ({
  ...{ id: 'abc', name: 'web.1', claim, state, health: 'none', ports: [] },
});

/**
 * Starts web.1 while its name is taken; the engine shows `holders` one after the other when it is asked for
 * them.
 */
function startAmong(...holders: ContainerNameHolder[]): Promise<ObservedContainer> {
  const connection: DockerApi = {
    call: async (what) => {
      if (what.startsWith('create')) throw new DockerFailed('Conflict: the name is in use', 409);
      return JSON.parse('null');
    },
    open: never,
    hijack: never,
    close: never,
  };
  const observer: DockerObserver = {
    find: async () => holders.shift() ?? { kind: 'absent' },
    ours: never,
    list: never,
    sawOom: never,
    sawSignal: never,
    forget: never,
    pauses: trackPrePauseHealth(),
    mains: new Map(),
  };
  const owner = { mesh: () => MESH, host: HOST };
  const parts = { connection, observer, owner, timing: ENGINE_TIMING, target: { url: 'unused' } };
  const freezes = createDockerFreezer({
    ...parts,
    file: undefined,
    closing: new AbortController().signal,
  });
  const logLimit: DefaultLogLimit = { limit: async (body) => body, learn: never };
  const starter = {
    ...parts,
    logLimit,
    callers: createAttachGate(),
    freezes,
    leaveToMesh: async () => undefined,
    confinement: () => ({}),
    book: new BindMountLedger(undefined),
  };
  return startDockerContainer(starter, plan('web.1', 'sleep 1000'), () => false);
}

const absent: ContainerNameHolder = { kind: 'absent' };

test('a container that the engine still creates for an earlier agent is waited for, and started', async () => {
  const created: ContainerNameHolder = { kind: 'ours', container: container('created') };
  const running: ContainerNameHolder = { kind: 'ours', container: container('running') };
  expect(await startAmong(absent, absent, created, running)).toEqual(running.container);
});

test('a name that is taken in between says by whom', async () => {
  await expect(startAmong(absent, { kind: 'foreign' })).rejects.toThrow(
    /taken by a container that is not shoal's/,
  );
  const other: ContainerNameHolder = { kind: 'ours', container: container('created', 'web.1|2') };
  await expect(startAmong(absent, other)).rejects.toThrow('Conflict: the name is in use');
});
