/** Follows the state on one agent, and changes to another when that one ends or falls silent. */

import type { User } from '../../../protocol/base/contract/rights.ts';
import type { StateStreamLine } from '../../../protocol/base/contract/state.ts';
import { messageOf } from '../../base/failure.ts';
import type { Client } from '../../connection/client/client.ts';
import { type Agent, readStateLines } from './agents.ts';

/** An agent sends a line at least every 2 s. */
const SILENT_MS = 3_000;
/**
 * While no agent answers, one more is tried after each of these intervals, and at once after each failure.
 */
const STAGGER_MS = 250;
const MAX_ATTEMPTS = 8;
/**
 * The pause before an agent is tried again doubles up to the limit, since servers ban clients whose logins
 * fail often.
 */
const RETRY_MS = { first: 500, most: 10_000 };

/** The agent in use. `lost` aborts when the console leaves it. */
export interface ActiveAgent {
  agent: Agent;
  client: Client;
  lost: AbortSignal;
}

export interface Follower {
  /** The first line of each `serving` has a snapshot. */
  heard(serving: ActiveAgent, line: StateStreamLine, user?: User): void;
  /** No agent answers now. `fault` is the latest reason, or null for silence. */
  missed(fault: string | null): void;
}

interface Candidate {
  agent: Agent;
  attempt: AbortController | null;
  failures: number;
  notBefore: number;
}

/**
 * Runs until `stop`. A silent agent stays connected while others are tried, and the first to answer is used.
 * So a short stall costs nothing when there is no other host.
 */
export function follow(agents: readonly Agent[], mesh: string, follower: Follower, stop: AbortSignal): void {
  const all = agents.map((agent): Candidate => ({ agent, attempt: null, failures: 0, notBefore: 0 }));
  let heardAt = performance.now();
  let isMissed = false;

  const miss = (fault: string | null): void => {
    isMissed = true;
    follower.missed(fault);
  };

  const listen = async (one: Candidate, lost: AbortSignal): Promise<void> => {
    const serving = { agent: one.agent, client: one.agent.connect(lost), lost };
    for await (const { line, user } of readStateLines(one.agent, serving.client, mesh, lost)) {
      if (lost.aborted) return;
      for (const other of all) if (other !== one) other.attempt?.abort();
      [heardAt, isMissed, one.failures] = [performance.now(), false, 0];
      follower.heard(serving, line, user);
    }
  };

  const tryNext = async (): Promise<void> => {
    const idle = all.filter(({ attempt }) => attempt === null);
    const [one] = idle.toSorted((a, b) => a.notBefore - b.notBefore);
    if (!one || one.notBefore > performance.now() || all.length - idle.length >= MAX_ATTEMPTS) return;
    const attempt = new AbortController();
    one.attempt = attempt;
    const fault = await listen(one, attempt.signal).catch(messageOf);
    one.attempt = null;
    if (attempt.signal.aborted) return;
    attempt.abort();
    one.notBefore = performance.now() + Math.min(RETRY_MS.first * 2 ** one.failures++, RETRY_MS.most);
    miss(fault ?? null);
    void tryNext();
  };

  const timer = setInterval(() => {
    if (!isMissed && performance.now() - heardAt > SILENT_MS) miss(null);
    if (isMissed) void tryNext();
  }, STAGGER_MS);
  stop.addEventListener('abort', () => {
    clearInterval(timer);
    for (const { attempt } of all) attempt?.abort();
  });
  void tryNext();
}
