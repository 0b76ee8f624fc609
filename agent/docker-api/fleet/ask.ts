/** Asks the engine of one host among many. A host that fails becomes a warning. */
import type { z } from 'zod';
import { NoDocker } from '../../engine/docker/dial.ts';
import { oneLineOf } from '../../error-text.ts';
import { askEngine } from '../engine.ts';
import type { DockerRequest } from '../handler.ts';
import { flagOf } from '../input.ts';
import type { HostEngine } from './engines.ts';

/** Time for an engine that has accepted the question. It needs much more to measure the sizes of containers. */
const ANSWER_MS = 10_000;
const MEASURE_MS = 120_000;

/** The answer to `GET path`. Its form is checked, since other hosts may send anything. */
export async function askHost<T>(
  request: DockerRequest,
  { dial }: HostEngine,
  path: string,
  form: z.ZodType<T>,
): Promise<T> {
  const ms = flagOf(request, 'size') ? MEASURE_MS : ANSWER_MS;
  const late = AbortSignal.timeout(ms);
  try {
    return form.parse(
      await askEngine({ ...request, engine: dial, gone: AbortSignal.any([request.gone, late]) }, path),
    );
  } catch (error) {
    throw late.aborted ? new Error(`its engine did not answer in ${ms / 1000} s`) : error;
  }
}

/** Says why a host's containers are missing. Says nothing of a host without Docker, which has none. */
export function warningsOf({ name }: HostEngine, error: unknown): string[] {
  if (error instanceof NoDocker) return [];
  const why = oneLineOf(error);
  return [why.startsWith(`host ${name} `) ? why : `host ${name} cannot be asked: ${why}`];
}
