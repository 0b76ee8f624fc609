/** Decides how long `join` goes on: briefly while tries fail, and for minutes while a member is only busy. */

/** Timeout for the whole of `join`. The command line waits a little longer. */
export const JOIN_TIMEOUT_MS = 180_000;
/** Timeout for tries that fail one after the other. */
export const JOIN_RETRY_BUDGET_MS = 10_000;
/**
 * Timeout of a TCP connect, which leaves room for one lost packet. A kernel answers however busy its agent
 * is.
 */
export const JOIN_CONNECT_MS = 2_000;
/**
 * The timeout also needs this many failed tries, since the time may have passed while this host itself was
 * busy.
 */
const TRIES = 3;
/**
 * A handshake that fails after this time has timed out. A refusal, or another program on the port, fails
 * faster.
 */
const SLOW_MS = 2_500;

export const wasDialSlow = (startedAt: number): boolean => performance.now() - startedAt > SLOW_MS;

export interface JoinRetryBudget {
  fail(): void;
  renew(): void;
  isOver(): boolean;
}

export function createJoinRetryBudget(): JoinRetryBudget {
  let since = performance.now();
  let failures = 0;
  let isOver = false;
  return {
    fail: () => {
      failures += 1;
      isOver = failures >= TRIES && performance.now() - since >= JOIN_RETRY_BUDGET_MS;
    },
    renew: () => {
      since = performance.now();
      failures = 0;
      isOver = false;
    },
    isOver: () => isOver,
  };
}
