/** Tests all `anytime` invariants on a running mesh. It draws no random number and changes nothing. */

import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { ClaimBody } from '../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { entryOf } from '../../protocol/rows/records/table.ts';
import type { Agent, Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { after } from '../world/world.ts';
import {
  type Asked,
  type Call,
  type Check,
  createMemory,
  type Memory,
  type Probed,
  type Sent,
  type Wrote,
} from './check.ts';
import { steadyMs } from './steady.ts';
import { isWrittenNow, lookTogether, operatorRowsOf } from './truth.ts';

export interface Violation {
  at: Millis;
  check: string;
  text: string;
}

export interface Watcher {
  readonly memory: Memory;
  /** in the order of time; each line once, and only the first few of each check */
  readonly violations: Violation[];
  stop(): void;
}

const LOOK_EVERY_MS = 1_000;
/** If nothing happens at all, look again after this time: a state that lasts too long is a violation too. */
const LOOK_ANYWAY_MS = 4_000;
const KEPT_OF_EACH = 5;

/**
 * Looks after each virtual second in which anything happened, and at every message and answer, until `stop`
 * or the end of the run.
 */
export function watchWith(mesh: Mesh, checks: Check[]): Watcher {
  const memory = createMemory();
  const violations: Violation[] = [];
  const anytime = checks.filter((check) => check.when === 'anytime');
  let stopped = false;
  const note = (check: Check, texts: string[]): void => {
    for (const text of texts) {
      const of = violations.filter((violation) => violation.check === check.name);
      if (of.length >= KEPT_OF_EACH || of.some((violation) => violation.text === text)) continue;
      violations.push({ at: mesh.world.now, check: check.name, text });
    }
  };
  const tap = tapOf(mesh, memory, anytime, (check, texts) => {
    if (!stopped) note(check, texts);
  });
  const tapped = new Set<Host>();
  const isNews = createNewsWatcher(mesh, memory);
  const look = (): void => {
    if (stopped) return;
    after(mesh.world, LOOK_EVERY_MS, look);
    if (!isNews()) return;
    for (const host of mesh.hosts) {
      if (!tapped.has(host)) listen(host, tap);
      tapped.add(host);
    }
    lookTogether(() => {
      for (const check of anytime) note(check, check.look(mesh, memory));
    });
    memory.looks += 1;
  };
  look();
  return {
    memory,
    violations,
    stop: () => {
      stopped = true;
    },
  };
}

/**
 * Tells whether anything has happened since the last look. The digest covers all that hosts send, store and
 * ask of their engines; `steadyMs` covers the rest.
 */
function createNewsWatcher(mesh: Mesh, memory: Memory): () => boolean {
  let digest = -1;
  let lookedAt = Number.NEGATIVE_INFINITY;
  return () => {
    const { world } = mesh;
    const isStill = world.digest === digest && steadyMs(mesh, memory) >= LOOK_EVERY_MS;
    if (isStill && world.now - lookedAt < LOOK_ANYWAY_MS) return false;
    digest = world.digest;
    lookedAt = world.now;
    return true;
  };
}

interface Tap {
  sent(sent: Sent): void;
  answered(call: Call): void;
  wrote(wrote: Wrote): void;
  probed(probed: Probed): void;
  asked(asked: Asked): void;
}

/**
 * Hands each kind of event to the checks that want it. The checks are selected once, since messages are many
 * and few checks look at them.
 */
function tapOf(
  mesh: Mesh,
  memory: Memory,
  checks: Check[],
  note: (check: Check, texts: string[]) => void,
): Tap {
  const those = (hook: keyof Check): Check[] => checks.filter((check) => check[hook] !== undefined);
  const [sending, answering, writing] = [those('sent'), those('answered'), those('wrote')];
  const [probing, asking] = [those('probed'), those('asked')];
  return {
    sent: (sent) => {
      for (const check of sending) note(check, check.sent?.(mesh, memory, sent) ?? []);
    },
    answered: (call) => {
      for (const check of answering) note(check, check.answered?.(mesh, memory, call) ?? []);
    },
    wrote: (wrote) => {
      for (const check of writing) note(check, check.wrote?.(mesh, memory, wrote) ?? []);
    },
    probed: (probed) => {
      for (const check of probing) check.probed?.(mesh, memory, probed);
    },
    asked: (asked) => {
      for (const check of asking) note(check, check.asked?.(mesh, memory, asked) ?? []);
    },
  };
}

/** Inserts a tap between the host and its wire. The tap changes no message. */
function listen(host: Host, tap: Tap): void {
  const { wire } = host;
  const { send, broadcast, probe, opened } = wire;
  wire.send = (from, to, message) => {
    tap.sent({ from, to, message });
    send(from, to, message);
  };
  wire.broadcast = (from, message) => {
    tap.sent({ from, to: null, message });
    broadcast(from, message);
  };
  wire.probe = (from, address, port, timeoutMs, done) =>
    probe(from, address, port, timeoutMs, (outcome) => {
      tap.probed({ host: from, address, port, outcome });
      done(outcome);
    });
  wire.opened = (agent) => {
    opened(agent);
    listenToCommands(host, agent, tap);
  };
  if (host.agent) listenToCommands(host, host.agent, tap);
  host.tap = {
    persist: ({ put: rows, remove: gone }) => {
      if (!host.agent) return;
      const state = stateOf(host);
      tap.wrote({ host, state, rows, gone, claims: ownClaims(host, state, rows) });
    },
    engine: (op) => {
      if (host.agent) tap.asked({ host, state: stateOf(host), op });
    },
  };
}

/**
 * The host's own claims among these rows. Rows that a repaired store gets back from other hosts were checked
 * when they were written.
 */
const ownClaims = (host: Host, state: State, rows: Row[]): RowEntry<ClaimBody>[] =>
  rows.flatMap((row) => {
    if (row.kind !== 'claim' || row.origin !== state.self || !isWrittenNow(host, state, row)) return [];
    const entry = entryOf(state.table, 'claim', row.id, row.group, row.origin);
    return entry?.row === row ? [entry] : [];
  });

function listenToCommands(host: Host, { loop }: Agent, tap: Tap): void {
  const { command } = loop;
  let given = 0;
  let open = 0;
  loop.command = (what, done) => {
    given += 1;
    open += 1;
    const number = given;
    const wasAlone = open === 1;
    const metaBefore = loop.read((state) => ({ ...state.meta }));
    const diskBefore = operatorRowsOf(host);
    command(what, (result) => {
      open -= 1;
      const isAlone = wasAlone && given === number;
      tap.answered({ host, command: what, result, metaBefore, diskBefore, isAlone });
      done(result);
    });
  };
}
