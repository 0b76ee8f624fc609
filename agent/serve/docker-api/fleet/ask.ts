/** Asks the engines of several hosts at once. A host that fails or is late becomes a warning. */
import type { z } from 'zod';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { delay } from '../../../base/waiting.ts';
import { type DialEngine, EngineNotDocker } from '../../../drivers/engine/docker/dial.ts';
import { askEngine } from '../engine.ts';
import { DockerError, type DockerRequest } from '../handler.ts';
import { queryFlag } from '../input.ts';
import {
  ENGINE_LATE_TEXT,
  ENGINE_TIMEOUT_MS,
  type HostEngine,
  isEngineLate,
  markEngineLate,
} from './engines.ts';

/**
 * Timeouts for an engine that is not skipped as late. Measuring the sizes of containers takes much longer.
 */
const ANSWER_MS = 10_000;
const MEASURE_MS = 120_000;

/** Returns the answer to `GET path`. The answer is validated, since other hosts may send anything. */
export type FleetQuery = <T>(host: HostEngine, path: string, form: z.ZodType<T>) => Promise<T>;

/**
 * Makes the function that asks engines and skips the late ones. A late engine is skipped only after another
 * engine has answered. Otherwise a busy last host could list nothing. An engine that has answered its ping is
 * awaited until another engine has a result, since engines block requests for a container while they start
 * it. This host's engine is always awaited once it has answered its ping: `docker compose` must not act on a
 * list without the local containers.
 */
export function createFleetQuery(request: DockerRequest): FleetQuery {
  const isMeasuring = queryFlag(request, 'size');
  const longestMs = isMeasuring ? MEASURE_MS : ANSWER_MS;
  const [reached, answered] = [new Set<HostEngine>(), new Set<HostEngine>()];
  const [anyAnswer, anyFind] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];

  async function whenLate(host: HostEngine, over: AbortSignal): Promise<boolean> {
    const wasLate = isEngineLate(host.id);
    await Promise.all([anyAnswer.promise, delay(wasLate ? 0 : ENGINE_TIMEOUT_MS, over)]);
    if (reached.has(host)) await anyFind.promise;
    const isOwn = host.isAway === undefined;
    if (over.aborted || answered.has(host) || (isOwn && reached.has(host))) return false;
    if (!wasLate) markEngineLate(host.id);
    return true;
  }

  return async (host, path, form) => {
    const over = new AbortController();
    const end = (why: string): void => over.abort(new Error(why));
    const timer = setTimeout(end, longestMs, `its Docker engine did not answer in ${longestMs / 1000} s`);
    if (!isMeasuring) void whenLate(host, over.signal).then((late) => late && end(ENGINE_LATE_TEXT));
    const engine: DialEngine = async (signal) => {
      const line = await host.dial(signal);
      reached.add(host);
      return line;
    };
    try {
      const gone = AbortSignal.any([request.gone, over.signal]);
      const answer = form.parse(await askEngine({ ...request, engine, gone }, path));
      answered.add(host);
      anyAnswer.resolve();
      anyFind.resolve();
      return answer;
    } catch (error) {
      if (isDockerNotFound(error)) anyAnswer.resolve();
      throw over.signal.aborted ? over.signal.reason : error;
    } finally {
      clearTimeout(timer);
      over.abort();
    }
  };
}

export const isDockerNotFound = (error: unknown): boolean =>
  error instanceof DockerError && error.status === 404;

/**
 * Says why a host's containers are missing. A host without Docker has no containers, so it gets no warning.
 */
export function hostEngineWarnings({ name }: HostEngine, error: unknown): string[] {
  if (error instanceof EngineNotDocker) return [];
  const why = oneLineOf(error);
  return [why.startsWith(`host ${name} `) ? why : `host ${name} cannot be queried: ${why}`];
}
