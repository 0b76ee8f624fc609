import type { ChildProcess } from 'node:child_process';
import { convertProcessSignalToExitCode } from 'node:util';
import type { ObservedContainer } from '../../../../protocol/base/engine.ts';
import { LAST_LINE_LOOKBACK, lastLogLineOf } from '../last-words.ts';
import { claimFromLabels, joinedAndCheckFromLabels } from '../owner.ts';
import type { EngineTiming } from '../timing.ts';
import { collectOutput, type OutputCollector } from './collect.ts';
import { isProcessAlive, killOrphanedGroup } from './group.ts';
import { superviseHealth } from './health.ts';
import { processEngineLogs } from './logs.ts';
import { type ProcessRecord, readProcessStatus, writeProcessRecord } from './state.ts';

/**
 * Exit code for a process that recorded no exit code. Only SIGKILL or a crash or shutdown of the machine can
 * cause that.
 */
const KILLED = 137;

/** A container that this agent started or adopted. */
export interface SupervisedProcess {
  folder: string;
  stored: ProcessRecord;
  output: OutputCollector;
  observed(): ObservedContainer;
  /** the container as it is reported, with its last line if it has ended */
  described(): Promise<ObservedContainer>;
  /** settles when the process has ended */
  ended: Promise<void>;
  /**
   * polls an adopted process, which sends no exit event; returns true if the process lives and must be polled
   * again
   */
  check(): boolean;
  /** stops watching; the process continues */
  close(): void;
}

/**
 * `child` is null for a process that an earlier agent started. `changed` is called whenever the state or
 * health changes.
 */
export function superviseProcess(
  folder: string,
  stored: ProcessRecord,
  child: ChildProcess | null,
  changed: () => void,
  timing: EngineTiming,
): SupervisedProcess {
  const over = new AbortController();
  const { promise: ended, resolve } = Promise.withResolvers<void>();
  let lastLine: Promise<string | undefined> | null = null;
  const output = collectOutput(folder, timing.collectMs, () => check());

  function end(exitCode: number): void {
    if (over.signal.aborted) return;
    over.abort();
    if (stored.pid !== undefined) killOrphanedGroup(stored.pid);
    stored.exitCode = exitCode;
    stored.endedMs ??= Date.now();
    save();
    void output.finish().catch(() => undefined);
    resolve();
    changed();
  }

  /**
   * Saves the state. If that fails, for example because the disk is full, the next agent learns it from the
   * process itself.
   */
  function save(): void {
    try {
      writeProcessRecord(folder, stored);
    } catch {
      return;
    }
  }

  function check(): boolean {
    if (child || stored.pid === undefined || over.signal.aborted) return false;
    const { exitCode } = readProcessStatus(folder);
    if (exitCode === undefined && isProcessAlive(stored.pid, stored.instance)) return true;
    end(exitCode ?? KILLED);
    return false;
  }

  function watchHealth(): void {
    const firstAfterMs = child ? undefined : 0;
    const tell = (health: ProcessRecord['health'], probe?: string) => {
      stored.health = health;
      if (probe === undefined || health !== 'unhealthy') delete stored.probe;
      else stored.probe = probe;
      save();
      changed();
    };
    void superviseHealth(stored, firstAfterMs, tell, over.signal);
  }

  async function described(): Promise<ObservedContainer> {
    const container = observed(stored);
    if (container.state !== 'exited') return container;
    lastLine ??= readLastLine();
    const line = await lastLine;
    return line === undefined ? container : { ...container, lastLine: line };
  }

  async function readLastLine(): Promise<string | undefined> {
    const options = { follow: false, tail: LAST_LINE_LOOKBACK, signal: new AbortController().signal };
    try {
      await output.finish();
      return await lastLogLineOf(processEngineLogs(folder, output, options));
    } catch {
      return undefined;
    }
  }

  child?.once('exit', (code, signal) => {
    end(
      readProcessStatus(folder).exitCode ??
        (signal ? convertProcessSignalToExitCode(signal) : (code ?? KILLED)),
    );
  });
  if (stored.exitCode !== undefined) end(stored.exitCode);
  check();
  watchHealth();

  return {
    folder,
    stored,
    output,
    observed: () => observed(stored),
    described,
    ended,
    check,
    close() {
      over.abort();
      output.close();
    },
  };
}

function observed(stored: ProcessRecord): ObservedContainer {
  const { instance, name, labels, health, probe, ports, stopGraceMs, pid, exitCode, endedMs = 0 } = stored;
  const grace = stopGraceMs === undefined ? {} : { stopGraceMs };
  const said = probe === undefined ? {} : { probe };
  const own = { claim: claimFromLabels(labels), ...joinedAndCheckFromLabels(labels) };
  const container = { id: instance, name, ...own, health, ports, ...grace, ...said };
  if (exitCode !== undefined)
    return { ...container, state: 'exited', exitCode, oomKilled: false, endedAt: endedMs };
  return { ...container, state: pid === undefined ? 'created' : 'running' };
}
