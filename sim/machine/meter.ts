/**
 * Charges a simulated agent for its work, so that a host can have any share of a core. The agent's clocks
 * advance within a turn, the turn's effects leave when its work is done, and the next turn waits until then.
 */

import type { Drivers } from '../../agent/loop/loop.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { HostCrypto } from '../../protocol/rows/trust/sealing.ts';
import type { Host } from './host.ts';

/** The time that each piece of work takes on a whole core. */
const COST_MS = {
  verifiedRow: 0.7,
  signedRow: 0.8,
  sentFlood: 4.5,
  start: 10,
  step: 0.05,
  viewedSlot: 0.03,
  rankedHost: 0.035,
  countedTask: 0.003,
};

interface Turn {
  readonly since: Millis;
  readonly share: number;
  /** the turn's work so far, on a whole core */
  workMs: () => Millis;
  /** effects and further turns, which wait for the end of this one */
  readonly effects: (() => void)[];
  readonly next: (() => void)[];
}

/** All amounts are times on a whole core. */
export interface Meter {
  /** all work that this agent was charged for */
  workMs: Millis;
  cryptoMs: Millis;
  /** work for starts and floods that is not done yet */
  owedMs: Millis;
  lastFlood: Message | null;
  turn: Turn | null;
  /** while the effects of a turn leave: when that turn began */
  decidedSince: Millis | null;
  idleSince: Millis;
}

export const createMeter = (): Meter => ({
  workMs: 0,
  cryptoMs: 0,
  owedMs: 0,
  lastFlood: null,
  turn: null,
  decidedSince: null,
  idleSince: 0,
});

export const meteredCrypto = (meter: Meter, crypto: HostCrypto): HostCrypto => ({
  ...crypto,
  sign: (...args) => {
    meter.cryptoMs += COST_MS.signedRow;
    return crypto.sign(...args);
  },
  verify: (...args) => {
    meter.cryptoMs += COST_MS.verifiedRow;
    return crypto.verify(...args);
  },
});

/** While the host has no `coreShare`, these drivers behave exactly as the given ones. */
export function meteredDrivers(host: Host, meter: Meter, drivers: Drivers): Drivers {
  const aheadMs = (): Millis => {
    const { turn } = meter;
    return turn ? Math.max(0, turn.since + turn.workMs() / turn.share - host.world.now) : 0;
  };
  const afterWork =
    <A extends unknown[]>(call: (...args: A) => void) =>
    (...args: A): void => {
      if (meter.turn) meter.turn.effects.push(() => call(...args));
      else call(...args);
    };
  return {
    now: () => drivers.now() + aheadMs(),
    wall: () => drivers.wall() + Math.floor(aheadMs()),
    after: afterWork(drivers.after),
    soon: (run) => drivers.soon(() => runTurn(host, meter, drivers, run)),
    persist: afterWork(drivers.persist),
    reload: afterWork(drivers.reload),
    send: afterWork((to, message) => {
      chargeFlood(host, meter, message);
      drivers.send(to, message);
    }),
    broadcast: afterWork((message) => {
      chargeFlood(host, meter, message);
      drivers.broadcast(message);
    }),
    engine: afterWork((op) => {
      if (op.op === 'start') owe(host, meter, COST_MS.start);
      drivers.engine(op);
    }),
    links: afterWork(drivers.links),
    drop: afterWork(drivers.drop),
    seek: afterWork(drivers.seek),
    dial: afterWork(drivers.dial),
    heartbeat: afterWork(drivers.heartbeat),
    probe: afterWork(drivers.probe),
    zone: afterWork(drivers.zone),
    network: afterWork(drivers.network),
    duty: afterWork(drivers.duty),
    quit: afterWork(drivers.quit),
    event: drivers.event,
    log: drivers.log,
  };
}

/** A flood costs the same whether it is broadcast or sent to each host. */
function chargeFlood(host: Host, meter: Meter, message: Message): void {
  if (message.type !== 'rows' || message.how !== 'flood' || message === meter.lastFlood) return;
  meter.lastFlood = message;
  owe(host, meter, COST_MS.sentFlood);
}

/**
 * Real drivers work asynchronously. So their work is done while the loop is idle, and a piece of it before
 * each turn.
 */
function owe(host: Host, meter: Meter, ms: Millis): void {
  if (host.coreShare === null) return;
  useIdleTime(host, meter);
  meter.owedMs += ms;
  meter.workMs += ms;
}

function useIdleTime({ world, coreShare }: Host, meter: Meter): void {
  meter.owedMs = Math.max(0, meter.owedMs - (world.now - meter.idleSince) * (coreShare ?? 1));
  meter.idleSince = world.now;
}

function runTurn(host: Host, meter: Meter, drivers: Drivers, run: () => void): void {
  if (meter.turn) return void meter.turn.next.push(run);
  if (host.coreShare === null || !host.agent) return run();
  useIdleTime(host, meter);
  const paidMs = Math.min(meter.owedMs, COST_MS.start);
  meter.owedMs -= paidMs;
  // Checks call the core too, so only what the counters gain within a turn is charged.
  const effort = host.agent.loop.read((state) => state.effort);
  const countedMs = (): Millis =>
    meter.cryptoMs +
    effort.steps * COST_MS.step +
    effort.viewedSlots * COST_MS.viewedSlot +
    effort.rankedHosts * COST_MS.rankedHost +
    effort.countedTasks * COST_MS.countedTask;
  const beforeMs = countedMs();
  const turn: Turn = {
    since: host.world.now,
    share: host.coreShare,
    workMs: () => paidMs + (countedMs() - beforeMs),
    effects: [],
    next: [],
  };
  meter.turn = turn;
  run();
  const workMs = turn.workMs();
  turn.workMs = () => workMs;
  meter.workMs += workMs - paidMs;
  drivers.after(workMs / turn.share, () => {
    meter.turn = null;
    meter.idleSince = host.world.now;
    meter.decidedSince = turn.since;
    for (const effect of turn.effects) effect();
    meter.decidedSince = null;
    for (const next of turn.next) drivers.soon(() => runTurn(host, meter, drivers, next));
  });
}
