import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { arch, availableParallelism, platform, totalmem } from 'node:os';
import { join } from 'node:path';
import type { EngineInfo } from '../../../../protocol/base/engine.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';

const VERSION = '1';

/**
 * Creates the engine's folder if it is missing, and returns the facts about this host. Throws if the folder
 * cannot be used.
 */
export function processEngineInfo(dir: string): EngineInfo {
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  return {
    kind: 'process',
    version: VERSION,
    startId: startId(dir),
    os: platform(),
    arch: dockerArch(),
    memoryBytes: totalmem(),
    nanoCpus: availableParallelism() * 1e9,
  };
}

/** This host's architecture in Docker's words, as constraints use them. */
export const dockerArch = (): string => DOCKER_ARCH[arch()] ?? arch();
const DOCKER_ARCH: Record<string, string> = { x64: 'x86_64', arm64: 'aarch64' };

/**
 * Returns an id that changes only if no process can have survived: with a new folder, a reboot, or a new pid
 * namespace.
 */
function startId(dir: string): string {
  const boot = tryOr('', () => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
  const space = tryOr('', () => readlinkSync('/proc/self/ns/pid').replace(/\D/g, ''));
  return [marker(join(dir, '.engine-id')), boot, space].filter(Boolean).join('-');
}

function marker(file: string): string {
  const known = tryOr('', () => readFileSync(file, 'utf8').trim());
  if (known) return known;
  const id = randomUUID();
  writeFileSync(file, `${id}\n`);
  return id;
}
