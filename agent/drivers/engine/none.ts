import { platform } from 'node:os';
import type { EngineEvent, EngineOp } from '../../../protocol/base/engine.ts';
import type { Engine } from './contract.ts';
import { hostUsageReader } from './host-usage.ts';
import { dockerArch } from './process/identity.ts';

const REASON = 'this host runs no containers (it was started with --engine none)';

/** The engine of a host that runs nothing. It has no memory and no cores, and every start fails. */
export function openNullEngine(): Engine {
  let listener: (event: EngineEvent) => void = () => undefined;
  // Report later, because the caller of `perform` may be in the middle of a step.
  const report = (event: EngineEvent) => void setImmediate(() => listener(event));
  return {
    start(given) {
      listener = given;
      const info = { kind: 'none' as const, version: '', startId: 'none', memoryBytes: 0, nanoCpus: 0 };
      report({ event: 'up', info: { ...info, os: platform(), arch: dockerArch() } });
      report({ event: 'inventory', containers: [] });
    },
    perform: (op) => report(answer(op)),
    logs(name) {
      throw new Error(`there is no container ${name}: ${REASON}`);
    },
    async endpoint(name) {
      throw new Error(`there is no container ${name}: ${REASON}`);
    },
    async exec(name) {
      throw new Error(`there is no container ${name}: ${REASON}`);
    },
    async attach() {
      throw new Error(REASON);
    },
    readTag: async () => null,
    checkLogin: async () => ({ unchecked: 'this host pulls no images' }),
    async copy(name) {
      throw new Error(`there is no container ${name}: ${REASON}`);
    },
    hasImage: async () => false,
    imageLayers: async () => [],
    layerChains: async () => [],
    saveImage: async () => {
      throw new Error(REASON);
    },
    loadImage: async () => {
      throw new Error(REASON);
    },
    usage: hostUsageReader(),
    containerUsage: async () => [],
    volumes: async () => [],
    removeVolume: async () => undefined,
    async volumeFolder(name) {
      throw new Error(`there is no volume ${name}: ${REASON}`);
    },
    async freezeVolume(name) {
      throw new Error(`there is no volume ${name}: ${REASON}`);
    },
    async close() {
      listener = () => undefined;
    },
  };
}

function answer(op: EngineOp): EngineEvent {
  switch (op.op) {
    case 'pull':
      return { event: 'pullFailed', image: op.image, reason: REASON };
    case 'look':
      return { event: 'looked', requirements: op.requirements, missing: [] };
    case 'start':
      return { event: 'startFailed', claim: op.container.claim, reason: REASON };
    case 'stop':
      return { event: 'gone', name: op.name, claim: op.claim };
    case 'fence':
    case 'inventory':
      return { event: 'inventory', containers: [] };
  }
}
