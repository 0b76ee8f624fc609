/** Sends one message to one target, in one try. */
import type { AlertMessage, AlertTarget } from '../../../protocol/base/contract/notify.ts';
import { AlertRefused, deliveryErrorText } from './fault.ts';
import { sendWebhook } from './http.ts';
import { ALERT_REQUEST_BUILDERS } from './requests.ts';

const TIMEOUT_MS = 10_000;
/** A mail server may check a mail before it confirms it. */
const MAIL_MS = 90_000;

/** `warning`: some recipients or the details were left out. No text contains any part of the address. */
export type AlertDeliveryResult =
  { ok: true; warning?: string } | { ok: false; error: string; retryAfterMs?: number };

/** Never throws. `stop` ends the try before its timeout. */
export async function deliverAlert(
  target: AlertTarget,
  message: AlertMessage,
  stop?: AbortSignal,
): Promise<AlertDeliveryResult> {
  const ms = target.kind === 'mail' ? MAIL_MS : TIMEOUT_MS;
  const timeout = AbortSignal.timeout(ms);
  const signal = stop ? AbortSignal.any([stop, timeout]) : timeout;
  const sendOnce = async (one: AlertMessage): Promise<string | null | undefined> =>
    target.kind === 'mail'
      ? (await import('./mail.ts')).sendAlertMail(target, one, signal)
      : sendWebhook(new URL(target.url), ALERT_REQUEST_BUILDERS[target.kind](one), signal).then(() => null);
  try {
    // A message that is refused for its text would hold up all later ones.
    const warning = await sendOnce(message).catch((error) =>
      error instanceof AlertRefused && error.isOfText && hasDetails(message)
        ? sendOnce(titleAlone(message))
        : Promise.reject(error),
    );
    return { ok: true, ...(warning && { warning }) };
  } catch (error) {
    if (error instanceof AlertRefused)
      return { ok: false, error: error.message, ...(error.waitMs > 0 && { retryAfterMs: error.waitMs }) };
    return {
      ok: false,
      error: timeout.aborted ? `no answer within ${ms / 1000} s` : deliveryErrorText(error),
    };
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
