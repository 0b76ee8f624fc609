/** Sends one HTTP request. Redirects are not followed, so a message goes only where an operator has said. */
import { request as httpRequest, type IncomingMessage, STATUS_CODES } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { ALERT_DIAL_OPTIONS } from './connect.ts';
import { AlertRefused } from './fault.ts';

const MAX_WAIT_MS = 3_600_000;

export interface WebhookRequest {
  method: 'GET' | 'POST';
  headers: Record<string, string>;
  body?: string;
}

/** Throws unless the receiver answers with a status of 200 to 299. */
export async function sendWebhook(
  url: URL,
  { method, headers, body }: WebhookRequest,
  signal: AbortSignal,
): Promise<void> {
  const request = url.protocol === 'https:' ? httpsRequest : httpRequest;
  const options = {
    ...ALERT_DIAL_OPTIONS,
    method,
    headers: { 'user-agent': 'shoal', ...headers },
    agent: false,
    signal,
  };
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, options, resolve).on('error', reject).end(body);
  });
  answer.destroy();
  const { statusCode: status = 0 } = answer;
  if (status >= 200 && status < 300) return;
  const words = `${status} ${STATUS_CODES[status] ?? ''}`.trim();
  throw new AlertRefused(
    `its server answered ${words}${adviceFor(status)}`,
    waitOf(answer),
    [400, 413, 422].includes(status),
  );
}

function adviceFor(status: number): string {
  if (status >= 300 && status < 400) return ': shoal does not follow redirects, so use the final address';
  return [401, 403, 404, 410].includes(status) ? ': check the address and its token' : '';
}

/** Reads `Retry-After`, which holds seconds or a date. */
function waitOf({ headers: { 'retry-after': after = '' } }: IncomingMessage): number {
  const ms = /^[\d.]+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.now();
  return ms > 0 ? Math.min(Math.ceil(ms), MAX_WAIT_MS) : 0;
}
