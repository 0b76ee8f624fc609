/** The timeout of a call, which the agent can extend while it works. */

export interface Deadline {
  ms: number;
  signal: AbortSignal;
  stop(): void;
  /** restarts the timeout with `ms` from now */
  extend(ms: number): void;
}

export const createDeadline = (ms: number): Deadline => {
  const controller = new AbortController();
  let running: object | undefined;
  const start = (next: number): NodeJS.Timeout => {
    const own = {};
    running = own;
    const judge = (): void => {
      if (running === own) controller.abort();
    };
    // Read the socket before giving up: after a pause of this process (Ctrl-Z, a full pipe) the answer may
    // wait there.
    return setTimeout(() => setImmediate(() => setImmediate(judge)), next);
  };
  let timer = start(ms);
  const stop = (): void => {
    running = undefined;
    clearTimeout(timer);
  };
  const deadline: Deadline = {
    ms,
    signal: controller.signal,
    stop,
    extend: (next) => {
      stop();
      deadline.ms = next;
      timer = start(next);
    },
  };
  return deadline;
};
