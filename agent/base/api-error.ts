/** The error that a client of the API gets as it is. */
import type { ErrorCode, Failure, FailureKind } from '../../protocol/base/contract/errors.ts';
import { failure } from '../../protocol/base/failures/errors.ts';

/** An error that a handler throws. The answer is `{ error }` with the error's HTTP status. */
export class ApiError extends Error {
  readonly failure: Failure;

  constructor(code: ErrorCode, message: string, kind?: FailureKind) {
    super(message);
    this.failure = failure(code, message, kind);
  }
}

/** The contact with another host ended in the middle of a change, so that host may have made it or not. */
export class Unsure extends ApiError {}
