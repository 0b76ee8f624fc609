/** Sends one message to one target, in one try. */
import type { AlertMessage, Target } from '../../../protocol/contract/notify.ts';
import { faultOf, Refusal } from './fault.ts';
import { send } from './http.ts';
import { REQUESTS } from './requests.ts';

const TIMEOUT_MS = 10_000;

/** `warning`: only some recipients got the message. No text contains any part of the address. */
export type Delivered = { ok: true; warning?: string } | { ok: false; error: string; retryAfterMs?: number };

/** Never throws. `stop` ends the try before its timeout. */
export async function deliver(target: Target, message: AlertMessage, stop?: AbortSignal): Promise<Delivered> {
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const signal = stop ? AbortSignal.any([stop, timeout]) : timeout;
  try {
    if (target.kind === 'mail') {
      const warning = await (await import('./mail.ts')).sendMail(target, message, signal);
      return { ok: true, ...(warning && { warning }) };
    }
    await send(new URL(target.url), REQUESTS[target.kind](message), signal);
    return { ok: true };
  } catch (error) {
    if (error instanceof Refusal)
      return { ok: false, error: error.message, ...(error.waitMs > 0 && { retryAfterMs: error.waitMs }) };
    return { ok: false, error: timeout.aborted ? `no answer within ${TIMEOUT_MS / 1000} s` : faultOf(error) };
  }
}
