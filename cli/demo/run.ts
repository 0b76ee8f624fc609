/**
 * One run of the demo: a folder for all files of its agents, with a record of what the run has started. The
 * folder's name contains the demo's process id, so that the next run finds and removes what a crashed one has
 * left.
 */
import { mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryOr } from '../../protocol/base/failures/try-or.ts';
import { commandLine } from './processes.ts';

export const HOST_NAMES = ['ant', 'bee', 'cat'] as const;

/** Compose file of the sample service, relative to the root of the repository. */
export const COMPOSE_FILE = 'cli/demo/compose.yml';

export interface Host {
  name: string;
  /** data folder of the agent, and of its containers with the process engine */
  dir: string;
  socket: string;
  /** port on 127.0.0.1 where the agent answers DNS */
  dnsPort: number;
  /** port on 127.0.0.1 where the agent listens for other hosts */
  meshPort: number;
  agentPid: number | null;
  /** false after a simulated power loss, so that the end of the agent is not reported */
  powered: boolean;
  /** id in the mesh; null before the host has joined */
  id: string | null;
}

export interface Run {
  dir: string;
  /** value for the agents' flag --engine */
  engine: string;
  mesh: string | null;
  hosts: Host[];
}

const PREFIX = 'shoal-demo-';
const NOTE = 'run.json';

export const createRun = (engine: string): Run => {
  const dir = mkdtempSync(join(tmpdir(), `${PREFIX}${process.pid}-`));
  return { dir, engine, mesh: null, hosts: [] };
};

/** Saves the run's record. Call this before starting anything that the saved record does not name yet. */
export const saveRun = (run: Run): void => writeFileSync(join(run.dir, NOTE), JSON.stringify(run));

/** Finds this user's crashed runs. A folder without a record has started nothing. */
export const staleRuns = (): Run[] =>
  readdirSync(tmpdir())
    .filter((name) => name.startsWith(PREFIX) && !isDemo(Number(name.split('-')[2])))
    .map((name) => join(tmpdir(), name))
    .filter((dir) => statSync(dir, { throwIfNoEntry: false })?.uid === process.getuid?.())
    .map((dir) => readNote(dir) ?? { dir, engine: 'process:', mesh: null, hosts: [] });

const isDemo = (pid: number): boolean => pid === process.pid || commandLine(pid).includes('demo');

const isRun = (value: unknown): value is Run =>
  typeof value === 'object' && value !== null && 'hosts' in value && Array.isArray(value.hosts);

const readNote = (dir: string): Run | null => {
  const run: unknown = tryOr(null, () => JSON.parse(readFileSync(join(dir, NOTE), 'utf8')));
  return isRun(run) ? { ...run, dir } : null;
};
