/** Virtual time that moves from event to event, and only when asked to. */
export interface VirtualClock {
  now(): number;
  after(ms: number, run: () => void): void;
  /** runs until the condition holds or `ms` have passed */
  runUntil(ms: number, condition: () => boolean): void;
}

export function virtualClock(): VirtualClock {
  let now = 0;
  const due: { at: number; run: () => void }[] = [];

  return {
    now: () => now,
    after(ms, run) {
      const at = now + ms;
      const place = due.findIndex((other) => other.at > at);
      due.splice(place < 0 ? due.length : place, 0, { at, run });
    },
    runUntil(ms, condition) {
      while (!condition()) {
        const next = due[0];
        if (!next || next.at > ms) {
          now = ms;
          return;
        }
        due.shift();
        now = next.at;
        next.run();
      }
    },
  };
}
