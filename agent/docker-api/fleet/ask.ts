/** Asks the engines of several hosts at once. A host that fails or is late becomes a warning. */
import type { z } from 'zod';
import { NoDocker } from '../../engine/docker/dial.ts';
import { delay } from '../../engine/pace.ts';
import { oneLineOf } from '../../error-text.ts';
import { askEngine } from '../engine.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { flagOf } from '../input.ts';
import { type HostEngine, isLate, LATE, noteLate, PATIENCE_MS } from './engines.ts';

/** Time for an engine while no other has answered. It needs much more to measure the sizes of containers. */
const ANSWER_MS = 10_000;
const MEASURE_MS = 120_000;

/** Gives the answer to `GET path`. Its form is checked, since other hosts may send anything. */
export type Ask = <T>(host: HostEngine, path: string, form: z.ZodType<T>) => Promise<T>;

/** A late engine is left out only once another has answered. Otherwise the last host could list nothing while it is busy. */
export function askerOf(request: DockerRequest): Ask {
  const isMeasuring = flagOf(request, 'size');
  const longestMs = isMeasuring ? MEASURE_MS : ANSWER_MS;
  const answered = new Set<HostEngine>();
  const first = Promise.withResolvers<void>();

  async function whenLate(host: HostEngine, over: AbortSignal): Promise<boolean> {
    const wasLate = isLate(host.id);
    await Promise.all([first.promise, delay(wasLate ? 0 : PATIENCE_MS, over)]);
    if (over.aborted || answered.has(host)) return false;
    if (!wasLate) noteLate(host.id);
    return true;
  }

  return async (host, path, form) => {
    const over = new AbortController();
    const end = (why: string): void => over.abort(new Error(why));
    const timer = setTimeout(end, longestMs, `its engine did not answer in ${longestMs / 1000} s`);
    if (!isMeasuring) void whenLate(host, over.signal).then((late) => late && end(LATE));
    const noteAnswer = (): void => {
      answered.add(host);
      first.resolve();
    };
    try {
      const gone = AbortSignal.any([request.gone, over.signal]);
      const answer = await askEngine({ ...request, engine: host.dial, gone }, path);
      noteAnswer();
      return form.parse(answer);
    } catch (error) {
      if (isNotFound(error)) noteAnswer();
      throw over.signal.aborted ? over.signal.reason : error;
    } finally {
      clearTimeout(timer);
      over.abort();
    }
  };
}

export const isNotFound = (error: unknown): boolean => error instanceof DockerError && error.status === 404;

/** Says why a host's containers are missing. Says nothing of a host without Docker, which has none. */
export function warningsOf({ name }: HostEngine, error: unknown): string[] {
  if (error instanceof NoDocker) return [];
  const why = oneLineOf(error);
  return [why.startsWith(`host ${name} `) ? why : `host ${name} cannot be asked: ${why}`];
}
