/** Runs one step of a procedure on the host that it concerns, which may be this one. */
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { ApiError, OutcomeUnknown } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { AskContext } from '../calls/ask-hosts.ts';
import { calledHostOf, openCallTo } from '../calls/reach.ts';
import { remoteOperation } from './call.ts';
import { errorToFailure, type OnProgress } from './operation.ts';

export interface HostStep {
  /** the call that other hosts serve with `serveOperation`, and its request */
  call: string;
  body: unknown;
  /** takes the step on this host */
  here(report: OnProgress): Promise<unknown>;
  caller?: Caller;
  /** builds the error for a failure; by default "on HOST: why" */
  failure?(host: string, error: unknown): unknown;
}

const named = (host: string, error: unknown): ApiError =>
  new ApiError('NOT_RUNNING', `on ${host}: ${firstLineOf(error)}`);

/** A `failure` that leaves the error unchanged, for a step whose own errors say enough. */
export const keepOriginalError = (_host: string, error: unknown): unknown => error;

/**
 * The result has the type that the call's contract gives it. Once `signal` has aborted, its reason is the
 * failure. That failure is `OutcomeUnknown` if another host may have taken the step all the same.
 */
export async function runStepOnHost<T>(
  member: AskContext,
  host: HostId,
  { call, body, here, caller, failure = named }: HostStep,
  report: OnProgress,
  signal: AbortSignal,
): Promise<T> {
  const peer = calledHostOf(member, host);
  const isHere = host === member.identity.host;
  const over = new AbortController();
  signal.throwIfAborted();
  try {
    if (isHere) return (await here(report)) as T;
    const stream = await openCallTo(member, host, AbortSignal.any([signal, over.signal]));
    return await remoteOperation<T>(stream, call, body, peer, caller)(report);
  } catch (error) {
    const fault = signal.aborted ? signal.reason : failure(peer.name, error);
    if (isHere || !(signal.aborted || error instanceof OutcomeUnknown)) throw fault;
    const { code, message } = errorToFailure(fault);
    throw new OutcomeUnknown(code, message);
  } finally {
    over.abort();
  }
}
