/**
 * Keeps other web pages and other users of this machine away from the console, which has the rights of root
 * on every host.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

/** Any port will do, since `ssh -L` may forward another one. */
const LOOPBACK = /^(127\.0\.0\.1|localhost)(:\d{1,5})?$/;

/**
 * Returns the reason to refuse a request, or null. A foreign `Host` is a name that its owner has pointed to
 * 127.0.0.1.
 */
export function refusalOf(
  { headers: { host = '', origin } }: IncomingMessage,
  isSocket: boolean,
  isPublished: boolean,
): string | null {
  if (!isPublished && !LOOPBACK.test(host))
    return 'the console only accepts requests for 127.0.0.1 or localhost';
  const isOwn =
    origin === `${isPublished ? 'https' : 'http'}://${host}` || (origin === undefined && !isSocket);
  return isOwn ? null : 'the console only accepts requests from its own page';
}

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();

export function hasToken({ headers }: IncomingMessage, token: string): boolean {
  const offered = headers['sec-websocket-protocol']?.split(',')[1]?.trim() ?? '';
  return timingSafeEqual(digestOf(offered), digestOf(token));
}

/** `socket`: the origin of the WebSocket, whose host must have passed `refusalOf`. */
export const headersFor = (socket: string, scriptHash: string): Record<string, string> => ({
  'content-security-policy': [
    "default-src 'none'",
    `script-src '${scriptHash}'`,
    // The page's styles are inline, and xterm.js writes style elements and attributes. No style can load
    // anything from elsewhere.
    "style-src 'unsafe-inline'",
    "img-src 'self' data:",
    `connect-src ${socket}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    // With these two rules the browser refuses to parse any string as HTML, even from a library.
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
});
