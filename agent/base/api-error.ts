import type { ErrorCode, Failure, FailureKind } from '../../protocol/base/contract/errors.ts';
import { failure } from '../../protocol/base/failures/errors.ts';

/**
 * An error that a handler throws, and that the API's client gets unchanged: as `{ error }`, with the error's
 * HTTP status.
 */
export class ApiError extends Error {
  readonly failure: Failure;

  constructor(code: ErrorCode, message: string, kind?: FailureKind) {
    super(message);
    this.failure = failure(code, message, kind);
  }

  static from({ code, message, kind, findings }: Failure): ApiError {
    const error = new ApiError(code, message, kind);
    if (findings) error.failure.findings = findings;
    return error;
  }
}

/**
 * Contact with another host was lost in the middle of a change, so it is unknown whether that host has made
 * the change.
 */
export class OutcomeUnknown extends ApiError {}
