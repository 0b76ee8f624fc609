import type { ObservedContainer } from '../../../../protocol/base/engine.ts';

type Health = ObservedContainer['health'];

/** Remembers how healthy containers were before shoal paused them. */
export interface PrePauseHealth {
  begin(id: string, health: Health): void;
  end(id: string): void;
  forget(id: string): void;
  isOurs(id: string): boolean;
  /** `checkedAt`: begin of the last health check, Unix ms */
  healthOf(id: string, seen: Health, checkedAt: number): Health;
}

/**
 * Docker reports a paused container as unhealthy, until the first check after the pause. The agent would
 * replace its task, so the health from before the pause counts until then.
 */
export function trackPrePauseHealth(): PrePauseHealth {
  const known = new Map<string, { health: Health; endedAt: number }>();
  return {
    begin: (id, health) => void known.set(id, { health, endedAt: Number.POSITIVE_INFINITY }),
    end(id) {
      const pause = known.get(id);
      if (pause) pause.endedAt = Date.now();
    },
    forget: (id) => void known.delete(id),
    isOurs: (id) => known.get(id)?.endedAt === Number.POSITIVE_INFINITY,
    healthOf(id, seen, checkedAt) {
      const pause = known.get(id);
      if (!pause || seen !== 'unhealthy') return seen;
      if (checkedAt <= pause.endedAt) return pause.health;
      known.delete(id);
      return seen;
    },
  };
}
