/**
 * Drives cores by hand, one for each host, without a network. Rows travel only when a script merges them or
 * links their cores, and the script sets which host hears which. So any order of events can be written down.
 */
import { createCoreState, step } from '../../protocol/agent.ts';
import { defaultCoreConfig } from '../../protocol/base/config.ts';
import type { Effect } from '../../protocol/base/effect.ts';
import type { IncomingEvent, TcpProbeOutcome } from '../../protocol/base/input.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { TRUE_WALL_MS } from '../machine/clocks.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../machine/crypto.ts';

export interface Core {
  readonly name: string;
  readonly state: State;
  timers: { at: Millis; timer: string; token: number }[];
  /** effects of its steps since the script last looked */
  effects: Effect[];
  clockOffsetMs: Millis;
}

export interface Cores {
  now: Millis;
  byName: Map<string, Core>;
  /** `a>b`: since when b does not hear a */
  deaf: Map<string, Millis>;
  /** results of TCP connects to a host's agent (`b`) or endpoints (`b:port`); others follow from `deaf` */
  answers: Map<string, TcpProbeOutcome>;
  /** messages on their way between linked cores */
  mail: { from: Core; to: Core; message: Message }[];
}

export const TICK_MS = 200;
const SILENCE_MS = 2_200;
const CPU_STEP_MILLE = 125;

export const createCores = (): Cores => ({
  now: 0,
  byName: new Map(),
  deaf: new Map(),
  answers: new Map(),
  mail: [],
});

export function addCore(cores: Cores, name: string, labels: Record<string, string>): Core {
  const identity = {
    self: hostIdOf(name),
    mesh: MESH,
    role: 'operator' as const,
    chain: chainOf(name, 'operator', TRUE_WALL_MS),
  };
  const address = `10.0.0.${cores.byName.size + 1}`;
  const facts = {
    name,
    address,
    port: 7946,
    labels,
    boot: `${name}-boot`,
    version: '0.1.0',
    nonce: `${name}-1`,
  };
  const restored = { identity, facts, rows: [], meta: { epoch: 1, seq: 0, hlc: 0 }, seed: 1 };
  const state = createCoreState(defaultCoreConfig(), restored, createCrypto(name));
  const core: Core = { name, state, timers: [], effects: [], clockOffsetMs: 0 };
  cores.byName.set(name, core);
  feed(cores, core, { kind: 'start' });
  return core;
}

export function coreNamed(cores: Cores, name: string): Core {
  const core = cores.byName.get(name);
  if (!core) throw new Error(`no core is named ${name}`);
  return core;
}

/** Runs one step. The script reads its effects; `wait` plays its timers and probes. */
export function feed(cores: Cores, core: Core, event: IncomingEvent): Effect[] {
  const wall = TRUE_WALL_MS + cores.now + core.clockOffsetMs;
  const effects = step(core.state, { now: cores.now, wall, ...event });
  for (const effect of effects) {
    if (effect.kind !== 'timer') continue;
    const { timer, token } = effect;
    core.timers.push({ at: cores.now + effect.afterMs, timer, token });
  }
  for (const effect of effects) post(cores, core, effect);
  core.effects.push(...effects);
  return effects;
}

/** Queues a message for the linked cores that it is meant for. No core relays a flood. */
function post(cores: Cores, from: Core, effect: Effect): void {
  if (effect.kind !== 'send' && effect.kind !== 'broadcast') return;
  for (const to of cores.byName.values()) {
    const isMeant = effect.kind === 'broadcast' || effect.to === to.state.self;
    if (isMeant && from.state.gossip.peers.has(to.state.self))
      cores.mail.push({ from, to, message: effect.message });
  }
}

function deliverMail(cores: Cores): void {
  for (const { from, to, message } of cores.mail)
    feed(cores, to, { kind: 'message', from: from.state.self, message });
  cores.mail = [];
}

/** Reports that the core's engine is there and runs nothing. */
export function engineUp(cores: Cores, core: Core): void {
  const info = {
    kind: 'docker',
    version: '28',
    startId: `${core.name}-engine`,
    os: 'linux',
    arch: 'x86_64',
  } as const;
  feed(cores, core, {
    kind: 'engine',
    event: { event: 'up', info: { ...info, memoryBytes: 8 * 2 ** 30, nanoCpus: 4e9 } },
  });
  feed(cores, core, { kind: 'engine', event: { event: 'inventory', containers: [] } });
}

/** Lets the core derive everything again after a script wrote a row into its state. */
export const settleCore = (cores: Cores, core: Core): Effect[] =>
  feed(cores, core, { kind: 'timer', timer: '', token: 0 });

export function hand(cores: Cores, to: Core, from: Core, rows: Row[]): void {
  feed(cores, to, { kind: 'message', from: from.state.self, message: { type: 'rows', how: 'repair', rows } });
}

export const rowsOf = (core: Core): Row[] => [
  ...core.state.table.rows.values(),
  ...core.state.table.aside.values(),
];

/**
 * Lets every core, or only those in `hearing`, hear all others to which it is not deaf. Each core is busier
 * than the one before.
 */
export function hearAll(cores: Cores, hearing = [...cores.byName.values()]): void {
  for (const [at, from] of [...cores.byName.values()].entries()) {
    for (const to of hearing) {
      if (from === to || cores.deaf.has(`${from.name}>${to.name}`)) continue;
      const { self: host, facts, table, membership } = from.state;
      feed(cores, to, {
        kind: 'heartbeat',
        report: {
          report: 'heard',
          host,
          at: cores.now,
          address: facts.address,
          port: facts.port,
          digest: table.digest,
          incarnation: membership.incarnation,
          mainAgeMs: 0,
          clockOffsetMs: from.clockOffsetMs - to.clockOffsetMs,
          load: { cpuMille: Math.min(1000, CPU_STEP_MILLE * at), memoryMille: 0, containers: 0 },
          relayed: [],
        },
      });
    }
  }
}

/** Plays time with timers, heartbeats, reports of silence and answers to probes. */
export function wait(cores: Cores, ms: Millis): void {
  const end = cores.now + ms;
  while (cores.now < end) {
    cores.now = Math.min(end, cores.now + TICK_MS);
    deliverMail(cores);
    hearAll(cores);
    for (const core of cores.byName.values()) {
      reportSilences(cores, core);
      answerProbes(cores, core);
      fireTimers(cores, core);
    }
  }
}

function fireTimers(cores: Cores, core: Core): void {
  const due = core.timers.filter(({ at }) => at <= cores.now).sort((a, b) => a.at - b.at);
  core.timers = core.timers.filter(({ at }) => at > cores.now);
  for (const { timer, token } of due) feed(cores, core, { kind: 'timer', timer, token });
}

function reportSilences(cores: Cores, core: Core): void {
  for (const [pair, since] of cores.deaf) {
    const [from = '', to = ''] = pair.split('>');
    const forMs = cores.now - since;
    if (to !== core.name || forMs < SILENCE_MS || forMs % 1_000 >= TICK_MS) continue;
    feed(cores, core, { kind: 'heartbeat', report: { report: 'silent', host: hostIdOf(from), forMs } });
  }
}

function answerProbes(cores: Cores, core: Core): void {
  const probes = core.effects.flatMap((effect) => (effect.kind === 'probe' ? [effect] : []));
  core.effects = core.effects.filter(({ kind }) => kind !== 'probe');
  for (const { probe, address, port } of probes) {
    const peer = [...cores.byName.values()].find(({ state }) => state.facts.address === address);
    const name = peer?.name ?? '';
    const told = cores.answers.get(port === peer?.state.facts.port ? name : `${name}:${port}`);
    const outcome = told ?? (cores.deaf.has(`${name}>${core.name}`) ? 'timeout' : 'open');
    feed(cores, core, { kind: 'probed', probe, outcome });
  }
}
