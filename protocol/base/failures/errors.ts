/** Creates the errors of the API, and gives their HTTP status. */
import { ERROR_HTTP_STATUS, type ErrorCode, type Failure, type FailureKind } from '../contract/errors.ts';

export const isErrorCode = (text: string): text is ErrorCode => Object.hasOwn(ERROR_HTTP_STATUS, text);
export const failure = (code: ErrorCode, message: string, kind?: FailureKind): Failure =>
  kind ? { code, message, kind } : { code, message };
export const httpStatus = (code: ErrorCode): number => ERROR_HTTP_STATUS[code];
