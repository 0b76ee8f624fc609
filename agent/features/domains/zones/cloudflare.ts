/** Cloudflare's API: one call lists the zone, and one batch changes a name. */
import type { NewDnsZone } from '../../../../protocol/base/contract/zones.ts';
import { canonicalIpAddress } from '../../../../protocol/base/formats/public-address.ts';
import { type DnsRecord, resolveFromRecords } from '../../../../protocol/network/domains/zones/records.ts';
import type { UnsealedZone } from '../../../../protocol/network/domains/zones/zone.ts';
import { oneLine } from '../../../base/system/error-text.ts';
import { readCloudflareToken } from './key.ts';
import type { DnsProvider, ZoneCredentials } from './provider.ts';

const CLOUDFLARE_API = 'https://api.cloudflare.com/client/v4';
const ANSWER_MS = 10_000;
const PAGE = 1_000;
/** After status 429 Cloudflare blocks all calls for this time, unless it names another. */
const BLOCKED_SECONDS = 300;
/** Proxied records have no other TTL. */
const AUTOMATIC_TTL = 1;
const MIN_TTL = 30;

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
    throw new Error(`Cloudflare's API did not answer (${error.cause?.code ?? error.name})`);
  });
  const reply: Reply<T> = Object(await answer.json().catch(() => null));
  if (answer.ok && reply.success) return reply;
  const why = reply.errors?.map(({ code, message }) => `${message} (${code})`).join(', ');
  const error = new Error(
    oneLine(`Cloudflare answered ${answer.status}${why ? `: ${why}` : ''}`.replaceAll(token, '(key)')),
  );
  const seconds = Number(answer.headers.get('retry-after')) || BLOCKED_SECONDS;
  throw answer.status === 429 ? Object.assign(error, { retryAfterMs: seconds * 1000 }) : error;
}

/** Returns the address of the zone in the API. */
async function zoneAddress(api: string, zone: string, token: string): Promise<string> {
  const base = `${api.replace(/\/+$/, '')}/zones`;
  const [found] = (await call<{ id: string }[]>(`${base}?name=${zone}`, token)).result;
  if (found) return `${base}/${encodeURIComponent(found.id)}`;
  const missing = `the token has no access to the zone ${zone} at Cloudflare: give it the permission "Zone > DNS > Edit" for that zone`;
  const mayBeSubdomain = zone.split('.').length > 2;
  throw new Error(
    mayBeSubdomain
      ? `${missing}, or add the parent domain, since the free plan has no zones for subdomains`
      : missing,
  );
}

export async function readAccess(zone: string, given: NewDnsZone): Promise<ZoneCredentials> {
  if (given.ttl !== undefined && given.ttl < MIN_TTL)
    throw new Error('Cloudflare requires a TTL of 60 s or more, or 30 s in its Enterprise plan');
  const key = readCloudflareToken(given.key);
  return { key, server: await zoneAddress(given.server ?? CLOUDFLARE_API, zone, key) };
}

/** `record_quota` is null if the account has one quota for all its zones. */
type Usage = { record_usage: number; record_quota: number | null };

/**
 * Throws if the zone has no room for this many more records. If Cloudflare does not tell its quota, the
 * change is tried.
 */
async function checkRoom({ name, server, key }: UnsealedZone, more: number): Promise<void> {
  const reply = await call<Usage>(`${server}/dns_records/usage`, key).catch((error) => {
    if (error.retryAfterMs) throw error;
    return null;
  });
  const { record_usage: used = 0, record_quota: quota = null } = reply?.result ?? {};
  if (quota === null || used + more <= quota) return;
  throw new Error(
    `the zone ${name} uses ${used} of the ${quota} records that its Cloudflare plan allows, and needs ${more} more: delete records, or use a wildcard domain`,
  );
}

const recordOf = ({ id, name, type, content = '', proxied = false }: Listed): DnsRecord => ({
  id,
  type,
  name: name.toLowerCase(),
  isProxied: proxied,
  value: type === 'TXT' ? content.replace(/^"|" "|"$/g, '') : (canonicalIpAddress(content) ?? content),
});

export const open = (zone: UnsealedZone): DnsProvider => ({
  async ask(queries) {
    const { server, key } = zone;
    const all: DnsRecord[] = [];
    for (let page = 1, pages = 1; page <= pages; page++) {
      const { result, result_info } = await call<Listed[]>(
        `${server}/dns_records?per_page=${PAGE}&page=${page}`,
        key,
      );
      all.push(...result.map(recordOf));
      pages = result_info?.total_pages ?? 1;
    }
    return queries.map((query) => resolveFromRecords(zone.name, all, query));
  },
  async change({ add, remove }) {
    const { server, key, ttl } = zone;
    if (add.length > remove.length) await checkRoom(zone, add.length - remove.length);
    const posts = add.map(({ name, type, value, isProxied = false }) => ({
      name,
      type,
      proxied: isProxied,
      ttl: isProxied ? AUTOMATIC_TTL : ttl,
      content: type === 'TXT' ? `"${value}"` : value,
    }));
    await call(`${server}/dns_records/batch`, key, { deletes: remove.map(({ id }) => ({ id })), posts });
  },
});
