import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Healthcheck } from '../../../../protocol/base/contract/spec.ts';
import type { ObservedContainer, PortPlan } from '../../../../protocol/base/engine.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { writeStateFile } from '../../../base/state-file.ts';
import type { Labels } from '../owner.ts';

/**
 * The data of a container that the next agent needs. It is stored in `state.json` in the container's folder.
 */
export interface ProcessRecord {
  name: string;
  /** random text in the process's command line, to recognise the process even if its pid is reused */
  instance: string;
  labels: Labels;
  ports: PortPlan[];
  env: Record<string, string>;
  workingDir: string;
  startedMs: number;
  /** leader of the container's session and process group; absent while the container starts */
  pid?: number;
  uid?: number;
  gid?: number;
  stopSignal?: string;
  stopGraceMs?: number;
  healthcheck?: Healthcheck;
  health: ObservedContainer['health'];
  /** output of the last health check while the container is unhealthy */
  probe?: string;
  exitCode?: number;
  endedMs?: number;
}

/** Files of one container. The process itself writes the files below `raw`: its output and its exit code. */
export const processFilePaths = (folder: string) => ({
  state: join(folder, 'state.json'),
  work: join(folder, 'work'),
  raw: join(folder, 'raw'),
  stdout: join(folder, 'raw', 'stdout'),
  stderr: join(folder, 'raw', 'stderr'),
  status: join(folder, 'raw', 'status'),
  log: join(folder, 'log'),
  olderLog: join(folder, 'log.1'),
  offsets: join(folder, 'offsets.json'),
});

/** Writes synchronously, so that the small file is never older than what was reported. */
export function writeProcessRecord(folder: string, stored: ProcessRecord): void {
  // Only its owner may read the file, since the environment may contain passwords.
  writeStateFile(processFilePaths(folder).state, JSON.stringify(stored), { mode: 0o600 });
}

export function createProcessFolder(folder: string): void {
  mkdirSync(processFilePaths(folder).raw, { recursive: true, mode: 0o700 });
  mkdirSync(processFilePaths(folder).work, { recursive: true });
}

/** Null if the file is missing or unreadable. Such a folder belongs to nobody and may be replaced. */
export function readProcessRecord(folder: string): ProcessRecord | null {
  const stored: unknown = tryOr(null, () => JSON.parse(readFileSync(processFilePaths(folder).state, 'utf8')));
  return isStored(stored) ? stored : null;
}

function isStored(value: unknown): value is ProcessRecord {
  if (typeof value !== 'object' || value === null) return false;
  const { name, instance, labels, ports } = value as Partial<ProcessRecord>;
  return (
    typeof name === 'string' &&
    typeof instance === 'string' &&
    typeof labels === 'object' &&
    Array.isArray(ports)
  );
}

/** The process group id and the exit code, as the wrapper shell wrote them. */
export function readProcessStatus(folder: string): { pid?: number; exitCode?: number } {
  try {
    const [pid, exitCode] = readFileSync(processFilePaths(folder).status, 'utf8').split('\n').filter(Boolean);
    return {
      ...(pid === undefined ? {} : { pid: Number(pid) }),
      ...(exitCode === undefined ? {} : { exitCode: Number(exitCode) }),
    };
  } catch {
    return {};
  }
}

/** Folders of all containers, also of other agents. */
export function listProcessFolders(dir: string): string[] {
  return readdirSync(dir, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.'))
    .map((entry) => join(dir, entry.name));
}
