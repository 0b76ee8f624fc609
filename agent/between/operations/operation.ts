/**
 * Runs an operation: a long change that goes on to its end when its client is gone. The operation only
 * reports; this file turns the reports into the lines of protocol/base/contract/operations.ts, for a client
 * or for another agent.
 */
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { OperationProgress } from '../../../protocol/base/contract/operations.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import { ApiError, OutcomeUnknown } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { CallRefused } from '../calls/opening.ts';

export type OnProgress<Own = never> = (news: OperationProgress | Own) => void;
export type Operation<T, Own = never> = (report: OnProgress<Own>) => Promise<T>;

/**
 * The last progress is repeated at this interval, so that a reader can tell a long step from a lost agent.
 */
const REPEAT_MS = 3_000;

/** Never rejects. The operation does not wait for `write`, since a reader that hangs must not hold it up. */
export async function runOperation<T, Own extends object = never>(
  operation: Operation<T, Own>,
  write: (line: object) => Promise<void>,
): Promise<void> {
  let written = Promise.resolve();
  let progress: object = { progress: [] };
  const send = (line: object): void => {
    written = written.then(() => write(line)).catch(() => undefined);
  };
  const timer = setInterval(() => send(progress), REPEAT_MS).unref();
  const report: OnProgress<Own> = (news) => {
    if ('progress' in news && JSON.stringify(news) === JSON.stringify(progress)) return;
    if ('progress' in news) progress = news;
    if ('step' in news) progress = { progress: [] };
    send(news);
  };
  try {
    send({ result: await operation(report) });
  } catch (error) {
    send({ error: errorToFailure(error) });
  }
  clearInterval(timer);
  await written;
}

export function errorToFailure(error: unknown): Failure {
  if (error instanceof ApiError) return error.failure;
  return failure(error instanceof CallRefused ? error.code : 'INTERNAL', firstLineOf(error));
}

/** Appends to an error's message what has happened to the data. */
export function appendToError(error: unknown, outcome: string): ApiError {
  const { code, message } = errorToFailure(error);
  return new (error instanceof OutcomeUnknown ? OutcomeUnknown : ApiError)(code, `${message}; ${outcome}`);
}
