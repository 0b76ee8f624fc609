/** Images of the simulated services. */
import type { ImageModel } from '../engine/engine.ts';

export const IMAGES = ['web:1', 'web:2', 'slow:1', 'slow:2'];

/** Databases take seconds to stop, so a new task may be ready to start before the former one has ended. */
export const DATABASES = ['db:1', 'db:2', 'other-db:1'];

/** Containers of this image end at once. */
export const BROKEN = 'broken:1';

/** Images of scheduled jobs, whose containers end soon, late, badly or never. */
export const JOB_IMAGES: Record<string, Partial<ImageModel>> = {
  'job:brief': { exitMs: 50, exitCode: 0 },
  'job:long': { exitMs: 8_000, exitCode: 0, pullMs: 3_000 },
  'job:failing': { exitMs: 1_000, exitCode: 1 },
  'job:hanging': {},
};

/** `slow` images take long to pull and to become healthy. */
export const imageModel = (name: string): Partial<ImageModel> =>
  name === BROKEN
    ? { exitMs: 300, exitCode: 1 }
    : name.startsWith('slow')
      ? { pullMs: 4_000, healthyMs: 3_000, startMs: 600 }
      : DATABASES.includes(name)
        ? { stopMs: 4_000, stopCode: 0 }
        : (JOB_IMAGES[name] ?? {});

/** The host port of services with a fixed one. */
export const FIXED_PORT = 8_080;
