/** Sends one message to one target, in one try. */
import type { AlertMessage, Target } from '../../../protocol/base/contract/notify.ts';
import { faultOf, Refusal } from './fault.ts';
import { send } from './http.ts';
import { REQUESTS } from './requests.ts';

const TIMEOUT_MS = 10_000;
/** A mail server may check a mail before it confirms it. */
const MAIL_MS = 90_000;

/** `warning`: only some recipients got the message. No text contains any part of the address. */
export type Delivered = { ok: true; warning?: string } | { ok: false; error: string; retryAfterMs?: number };

/** Never throws. `stop` ends the try before its timeout. */
export async function deliver(target: Target, message: AlertMessage, stop?: AbortSignal): Promise<Delivered> {
  const ms = target.kind === 'mail' ? MAIL_MS : TIMEOUT_MS;
  const timeout = AbortSignal.timeout(ms);
  const signal = stop ? AbortSignal.any([stop, timeout]) : timeout;
  const sendOnce = async (one: AlertMessage): Promise<string | null | undefined> =>
    target.kind === 'mail'
      ? (await import('./mail.ts')).sendMail(target, one, signal)
      : send(new URL(target.url), REQUESTS[target.kind](one), signal).then(() => null);
  try {
    // A message that is refused for its text would hold up all later ones.
    const warning = await sendOnce(message).catch((error) =>
      error instanceof Refusal && error.isOfText && hasDetails(message)
        ? sendOnce(titleAlone(message))
        : Promise.reject(error),
    );
    return { ok: true, ...(warning && { warning }) };
  } catch (error) {
    if (error instanceof Refusal)
      return { ok: false, error: error.message, ...(error.waitMs > 0 && { retryAfterMs: error.waitMs }) };
    return { ok: false, error: timeout.aborted ? `no answer within ${ms / 1000} s` : faultOf(error) };
  }
}

const hasDetails = ({ items }: AlertMessage): boolean =>
  items.length > 1 || items.some(({ cause }) => cause !== null);

const titleAlone = ({ items, ...message }: AlertMessage): AlertMessage => ({
  ...message,
  outages: [],
  items: items.slice(0, 1).map((item) => ({
    ...item,
    cause: null,
    done: 'the target rejected the full message',
    command: 'shoal alerts',
  })),
});
