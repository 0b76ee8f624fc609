/**
 * Remembers upstreams that do not answer, and asks them last. Otherwise a dead upstream would delay every uncached
 * name.
 */
import type { DnsAddress } from './messages.ts';

/** Time until a silent upstream is checked again, if there are questions at all. */
const AGAIN_MS = 3_000;

export interface SilentUpstreams {
  /** Returns the upstreams with silent ones last, else in their order. */
  order(upstreams: readonly DnsAddress[]): DnsAddress[];
  /**
   * Records that an upstream did not answer. The queried name may be the cause, so a test query decides whether the
   * upstream is down.
   */
  note(upstream: DnsAddress): void;
}

export function trackSilentUpstreams(
  answers: (upstream: DnsAddress) => Promise<boolean>,
  nowMs: () => number,
): SilentUpstreams {
  /** silent upstreams, with the time of their next check */
  const silent = new Map<string, number>();
  const keyOf = ({ address, port }: DnsAddress): string => `${address} ${port}`;
  const look = async (upstream: DnsAddress): Promise<void> => {
    const key = keyOf(upstream);
    silent.set(key, Number.POSITIVE_INFINITY);
    if (await answers(upstream)) silent.delete(key);
    else silent.set(key, nowMs() + AGAIN_MS);
  };
  return {
    order(upstreams) {
      for (const one of upstreams)
        if (nowMs() >= (silent.get(keyOf(one)) ?? Number.POSITIVE_INFINITY)) void look(one);
      const isSilent = (one: DnsAddress): number => Number(silent.has(keyOf(one)));
      return upstreams.toSorted((a, b) => isSilent(a) - isSilent(b));
    },
    note(upstream) {
      if (!silent.has(keyOf(upstream))) void look(upstream);
    },
  };
}
