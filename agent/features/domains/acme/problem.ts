/** Classifies the errors of a CA: a refusal, a rate limit, or a temporary error. */

/** The CA has refused. The next attempt needs a new order. */
export class AcmeRefusal extends Error {}

/** The CA accepts no request before `until` (Unix ms). */
export class AcmeRateLimit extends Error {
  readonly until: number;

  constructor(message: string, until: number) {
    super(message);
    this.until = until;
  }
}

const HOUR_MS = 3_600_000;
/** Upper bound for `Retry-After`. The longest rate limit of Let's Encrypt lasts a week. */
const MAX_MS = 8 * 24 * HOUR_MS;

interface Answer {
  status: number;
  headers: Record<string, unknown>;
  data: unknown;
}

/** Returns null for a success, and for `badNonce`, which the library retries with a new nonce. */
export function classifyAcmeError({ status, headers, data }: Answer, now = Date.now()): Error | null {
  const { type, detail = `status ${status}` } = Object(data);
  const is = (kind: string): boolean => type === `urn:ietf:params:acme:error:${kind}`;
  if (status < 400 || is('badNonce')) return null;
  const after = headers['retry-after'];
  if (status === 429 || is('rateLimited') || (status === 503 && after !== undefined))
    return new AcmeRateLimit(detail, now + pauseIn(String(after), now));
  return status >= 500 || is('orderNotReady') ? new Error(detail) : new AcmeRefusal(detail);
}

/** `Retry-After` contains seconds or a date. */
function pauseIn(header: string, now: number): number {
  const ms = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - now;
  return Number.isNaN(ms) ? HOUR_MS : Math.min(MAX_MS, Math.max(0, ms));
}
