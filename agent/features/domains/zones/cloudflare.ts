/** Cloudflare's API: one call lists the zone, and one batch changes a name. */
import { answerFrom, type DnsRecord } from '../../../../protocol/domains/zones/records.ts';
import type { OpenZone } from '../../../../protocol/domains/zones/zone.ts';
import { plainAddress } from '../../../../protocol/shared/public-address.ts';
import { oneLine } from '../../../base/system/error-text.ts';
import type { Provider } from './provider.ts';

export const CLOUDFLARE_API = 'https://api.cloudflare.com/client/v4';
const ANSWER_MS = 10_000;
const PAGE = 1_000;
/** After status 429 Cloudflare blocks all calls for this time, unless it names another. */
const BLOCKED_SECONDS = 300;
/** Proxied records have no other TTL. */
const AUTOMATIC_TTL = 1;

interface Reply<T> {
  success?: boolean;
  errors?: { code: number; message: string }[];
  result: T;
  result_info?: { total_pages?: number };
}

type Listed = { id: string; name: string; type: string; content?: string; proxied?: boolean };

async function call<T>(url: string, token: string, body?: object): Promise<Reply<T>> {
  const answer = await fetch(url, {
    method: body ? 'POST' : 'GET',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: body && JSON.stringify(body),
    redirect: 'error',
    signal: AbortSignal.timeout(ANSWER_MS),
  }).catch((error) => {
    throw new Error(`Cloudflare's API gives no answer (${error.cause?.code ?? error.name})`);
  });
  const reply: Reply<T> = Object(await answer.json().catch(() => null));
  if (answer.ok && reply.success) return reply;
  const why = reply.errors?.map(({ code, message }) => `${message} (${code})`).join(', ');
  const error = new Error(
    oneLine(`Cloudflare answers ${answer.status}${why ? `: ${why}` : ''}`.replaceAll(token, '(key)')),
  );
  const seconds = Number(answer.headers.get('retry-after')) || BLOCKED_SECONDS;
  throw answer.status === 429 ? Object.assign(error, { retryAfterMs: seconds * 1000 }) : error;
}

/** Returns the address of the zone in the API. */
export async function zoneAddress(api: string, zone: string, token: string): Promise<string> {
  const base = `${api.replace(/\/+$/, '')}/zones`;
  const [found] = (await call<{ id: string }[]>(`${base}?name=${zone}`, token)).result;
  if (!found)
    throw new Error(
      `the token has no zone ${zone} at Cloudflare: give it the permission Zone, DNS, Edit for that zone`,
    );
  return `${base}/${encodeURIComponent(found.id)}`;
}

const recordOf = ({ id, name, type, content = '', proxied = false }: Listed): DnsRecord => ({
  ...{ id, type, name: name.toLowerCase(), isProxied: proxied },
  value: type === 'TXT' ? content.replace(/^"|" "|"$/g, '') : (plainAddress(content) ?? content),
});

export const open = ({ name: zone, server, key, ttl }: OpenZone): Provider => ({
  async ask(queries) {
    const all: DnsRecord[] = [];
    for (let page = 1, pages = 1; page <= pages; page++) {
      const { result, result_info } = await call<Listed[]>(
        `${server}/dns_records?per_page=${PAGE}&page=${page}`,
        key,
      );
      all.push(...result.map(recordOf));
      pages = result_info?.total_pages ?? 1;
    }
    return queries.map((query) => answerFrom(zone, all, query));
  },
  async change({ add, remove }) {
    const posts = add.map(({ name, type, value, isProxied = false }) => ({
      ...{ name, type, proxied: isProxied, ttl: isProxied ? AUTOMATIC_TTL : ttl },
      content: type === 'TXT' ? `"${value}"` : value,
    }));
    await call(`${server}/dns_records/batch`, key, { deletes: remove.map(({ id }) => ({ id })), posts });
  },
});
