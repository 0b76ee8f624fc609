/** Defines what an invariant is, and what it may remember of the mesh that it watches. */
import type { CommandResult, StoreMeta } from '../../protocol/base/effect.ts';
import type { EngineOp } from '../../protocol/base/engine.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { Command, TcpProbeOutcome } from '../../protocol/base/input.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { ClaimBody } from '../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import type { Row, RowKey } from '../../protocol/rows/records/row.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';

/**
 * anytime: looked at each virtual second, with or without faults. eventually: must hold within a time limit
 * once all is repaired, and stay so. finally: looked at once, at the end.
 */
export type When = 'anytime' | 'eventually' | 'finally';

/**
 * One promise of the protocol, tested on a mesh. `look` returns a line for each place where it is broken, and
 * changes nothing.
 */
export interface Check {
  name: string;
  when: When;
  /** the rules that it tests, by their codes in `protocol/RULES.md`: "rules P4, V3" */
  source: string;
  look(mesh: Mesh, memory: Memory): string[];
  /** when a message leaves a host */
  sent?(mesh: Mesh, memory: Memory, sent: Sent): string[];
  /** when a command is answered */
  answered?(mesh: Mesh, memory: Memory, call: Call): string[];
  /** right after the turn in which an agent wrote rows */
  wrote?(mesh: Mesh, memory: Memory, wrote: Wrote): string[];
  /** when an agent gets the result of a TCP connect */
  probed?(mesh: Mesh, memory: Memory, probed: Probed): void;
  /** when an agent asks its container engine for something */
  asked?(mesh: Mesh, memory: Memory, asked: Asked): string[];
}

/**
 * Rows on their way to a host's disk. `state` is still the one that decided; the disk has its old content.
 */
export interface Wrote {
  host: Host;
  state: State;
  rows: Row[];
  /** keys of rows that leave the disk, or that were written and made void in one turn */
  gone: RowKey[];
  /** the host's own claims among `rows` that still hold */
  claims: RowEntry<ClaimBody>[];
}

export interface Probed {
  host: Host;
  address: string;
  port: number;
  outcome: TcpProbeOutcome;
}

export interface Asked {
  host: Host;
  state: State;
  op: EngineOp;
}

/** A message that leaves a host; `to` is null if it goes to all neighbours. */
export interface Sent {
  from: Host;
  to: HostId | null;
  message: Message;
}

/** A command with its answer. */
export interface Call {
  host: Host;
  command: Command;
  result: CommandResult;
  /** the host's counters, and its operators' rows on disk, when the command was given */
  metaBefore: StoreMeta;
  diskBefore: string;
  /** true if the host got no other command meanwhile */
  isAlone: boolean;
}

/** The memory of the checks of one mesh. Each check keeps its own data with `remembering`. */
export interface Memory {
  /** number of looks so far: slow checks look at one host at a time, in turn */
  looks: number;
}

export const createMemory = (): Memory => ({ looks: 0 });

/** Makes a value for one check that lives as long as the memory. */
export function remembering<T>(create: () => T): (memory: Memory) => T {
  const kept = new WeakMap<Memory, T>();
  return (memory) => {
    const held = kept.get(memory);
    if (held !== undefined) return held;
    const created = create();
    kept.set(memory, created);
    return created;
  };
}

/**
 * Records in `since` when each line became true without interruption, and drops the lines that are no longer
 * true.
 */
export function lasting(
  since: Map<string, Millis>,
  now: Millis,
  present: Iterable<string>,
): Map<string, Millis> {
  const still = new Set(present);
  for (const key of since.keys()) if (!still.has(key)) since.delete(key);
  for (const key of still) if (!since.has(key)) since.set(key, now);
  return since;
}
