/** Measures what the engine and the agent of one host use, without the processes in containers. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { type Bed, until } from '../hosts/bed.ts';

/** unit of the CPU times in /proc/PID/stat, the same on every Linux */
const TICKS_PER_S = 100;

export interface Cost {
  rssMb: number;
  /** memory with shared pages counted once */
  pssMb: number;
  cpuSPerMin: number;
  /** traffic of eth0 in both directions */
  bytesPerS: number;
}

export interface Look {
  rssKb: number;
  pssKb: number;
  /** CPU time of each process, since that of an ended process is lost */
  cpuTicks: Map<number, number>;
  bytes: number;
}

export function look(bed: Bed, index: number): Look {
  const engine = bed.enginePid(index);
  const pids = pidsBeside(engine);
  const sum = (of: (pid: number) => number): number => pids.reduce((total, pid) => total + of(pid), 0);
  return {
    rssKb: sum((pid) => kilobytes(pid, 'Rss')),
    pssKb: sum((pid) => kilobytes(pid, 'Pss')),
    cpuTicks: new Map(pids.map((pid) => [pid, ticks(pid)])),
    bytes: bytesOf(engine),
  };
}

export function costSince(before: Look | undefined, after: Look, minutes: number): Cost {
  let ticksUsed = 0;
  for (const [pid, now] of after.cpuTicks) ticksUsed += now - (before?.cpuTicks.get(pid) ?? 0);
  return {
    rssMb: after.rssKb / 1024,
    pssMb: after.pssKb / 1024,
    cpuSPerMin: ticksUsed / TICKS_PER_S / minutes,
    bytesPerS: (after.bytes - (before?.bytes ?? 0)) / (minutes * 60),
  };
}

/** CPU time of all threads of a process since its start; 0 if it has ended. */
export const cpuSeconds = (pid: number): number => ticks(pid) / TICKS_PER_S;

/** CPU time of the children of a process that have ended. */
export const childrenCpuSeconds = (pid: number): number => ticks(pid, 13) / TICKS_PER_S;

/** CPU time of the living threads of a process, exact to the millisecond. */
export const cpuMs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`)
    .map((thread) => attempt(() => readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), '0'))
    .reduce((sum, text) => sum + Number.parseInt(text, 10) / 1e6, 0);

/**
 * Waits until the processors are mostly idle, so that no figure includes the removal of earlier containers.
 */
export const untilMachineIsCalm = (): Promise<unknown> =>
  until('the machine is idle', 60_000, async () => {
    const before = machineTimes();
    await pause(500);
    const after = machineTimes();
    return after.idle - before.idle > 0.8 * (after.all - before.all);
  });

function machineTimes(): { idle: number; all: number } {
  const times = cpus().map(({ times }) => times);
  const idle = times.reduce((sum, { idle }) => sum + idle, 0);
  return { idle, all: times.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, idle) };
}

/** All processes in the network namespace of `pid`. */
function pidsBeside(pid: number): number[] {
  const namespace = namespaceOf(pid);
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return all.filter((other) => namespaceOf(other) === namespace);
}

/** Network namespace of a process; empty if it has just ended. */
const namespaceOf = (pid: number): string => attempt(() => readlinkSync(`/proc/${pid}/ns/net`), '');

/** A line of the kernel's summary of a process's memory, such as `Rss`. */
export const kilobytes = (pid: number, field: string): number =>
  attempt(() => {
    const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
    return Number(new RegExp(`^${field}: +(\\d+) kB$`, 'm').exec(text)?.[1] ?? 0);
  }, 0);

/** `at`: the field with the user time, which the system time follows */
const ticks = (pid: number, at = 11): number =>
  attempt(() => {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
    // Skip the name in brackets, which may contain spaces.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    return Number(fields[at]) + Number(fields[at + 1]);
  }, 0);

function bytesOf(pid: number): number {
  const line = readFileSync(`/proc/${pid}/net/dev`, 'utf8')
    .split('\n')
    .find((text) => text.includes('eth0:'));
  const fields = line?.split(':')[1]?.trim().split(/ +/) ?? [];
  return Number(fields[0] ?? 0) + Number(fields[8] ?? 0);
}

function attempt<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
