/**
 * Judges an address of a domain that belongs to no host: a router, a load balancer, a CDN, or a wrong record.
 */
import { isIP } from 'node:net';
import type { DomainInfo } from '../../../protocol/base/contract/domains.ts';
import { CLOUDFLARE_RANGES } from '../../../protocol/network/domains/trusted.ts';
import { UNTRUSTED_PROXY_HEADER } from './proxy/config.ts';
import { isInCidrRanges } from './ranges.ts';
import type { HttpAnswer } from './request.ts';

export type CheckedDomain = Pick<DomainInfo, 'name' | 'isPlain' | 'orderedBy'>;

export interface DomainFindings {
  faults: string[];
  notes: string[];
  failsHttps?: boolean;
}

/** The answers to a request for the mesh's id. A string is the code of an error. */
export type MeshIdAnswers = Record<'http' | 'https', HttpAnswer | string>;

/**
 * Cloudflare's statuses for a failed TLS handshake with a host, and for a certificate that it does not trust.
 */
const TLS_STATUSES = [525, 526];
/** The error codes for an address that this host has no route to, as with IPv6 on a host without it. */
export const NO_ROUTE_CODES = ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT'];

export const reachesMesh = ({ http, https }: MeshIdAnswers, mesh: string): boolean =>
  [http, https].some((one) => typeof one === 'object' && one.text === mesh);

const fault = (text: string): DomainFindings => ({ faults: [text], notes: [] });

/** Returns why visitors get no HTTPS at an address that does answer, or null. */
export function httpsFault(address: string, { http, https }: MeshIdAnswers): string | null {
  if (typeof https !== 'string')
    return TLS_STATUSES.includes(https.status)
      ? `Cloudflare does not accept the certificate of the hosts (status ${https.status}): check its SSL mode`
      : null;
  if (!/^(EPROTO|ECONNRESET|ERR_SSL)/.test(https))
    return `${address} does not answer HTTPS: allow TCP 443 in its firewall, or forward that port`;
  const isCloudflare =
    isInCidrRanges(CLOUDFLARE_RANGES, address) ||
    (typeof http === 'object' && http.headers.server === 'cloudflare');
  return isCloudflare
    ? 'the TLS handshake with Cloudflare fails, and its free certificate only covers names one level below the zone: use such a name, or set the record to "DNS only"'
    : `the TLS handshake with ${address} fails: give it a certificate for this name, or forward port 443 to the hosts`;
}

export function judgeForeignAddress(
  address: string,
  domain: CheckedDomain,
  answers: MeshIdAnswers,
  { mesh, trusted }: { mesh: string; trusted: readonly string[] },
): DomainFindings {
  const [http, https] = [answers.http, answers.https].map((one) => (typeof one === 'string' ? null : one));
  const isCloudflare =
    isInCidrRanges(CLOUDFLARE_RANGES, address) || (https ?? http)?.headers.server === 'cloudflare';
  const isUpgraded = http?.headers.location?.startsWith('https://') ?? false;
  const lacksHttps = !domain.isPlain && !https && (isUpgraded || http?.text === mesh);
  const ofHttps = lacksHttps && httpsFault(address, answers);
  if (ofHttps) return { ...fault(ofHttps), failsHttps: true };
  // Clients of an HTTPS domain end up at port 443, so an error there counts.
  const isOfTask = http?.text === mesh && https?.text !== mesh && (https?.status ?? 0) < 500;
  const last = ((domain.isPlain && !isUpgraded) || isOfTask ? (http ?? https) : (https ?? http)) ?? null;
  if (last?.text === mesh) {
    if (domain.orderedBy !== null && !isUpgraded && http?.text !== mesh)
      return fault(
        `${address} reaches this mesh on port 443 only: forward port 80 too, for the CA's challenges`,
      );
    return untrusted(last, last === https && !domain.isPlain);
  }
  if (isIP(address) === 6 && NO_ROUTE_CODES.some((code) => code === answers.http))
    return { faults: [], notes: ['this host cannot check the IPv6 addresses of the domain'] };
  if (isCloudflare) {
    const failsHttps = !domain.isPlain && TLS_STATUSES.includes(https?.status ?? 0);
    return { ...fault(cloudflareFault(domain, last)), failsHttps };
  }
  const outcome = last
    ? `answers with status ${last.status} instead of forwarding to this mesh`
    : 'does not answer';
  const forward = 'make it forward ports 80 and 443 to the hosts, /.well-known/ included';
  if (isInCidrRanges(trusted, address) || http?.text === mesh)
    return fault(`the CDN or load balancer at ${address} ${outcome}: ${forward}`);
  if (last || trusted.length > 0)
    return fault(
      `DNS points to ${address}, which ${outcome}: if that is your CDN or load balancer, ${forward}; otherwise correct the record`,
    );
  return fault(
    `DNS points to ${address}, where no proxy of this mesh answers on port 80: correct the record, or forward the port`,
  );
}

/** `needsTls`: the request was made by HTTPS to a domain that is served by HTTPS only. */
function untrusted({ headers }: HttpAnswer, needsTls: boolean): DomainFindings {
  const [sender = '', scheme] = String(headers[UNTRUSTED_PROXY_HEADER]).split(' ');
  if (isIP(sender) === 0) return { faults: [], notes: [] };
  const [who, entry] = isInCidrRanges(CLOUDFLARE_RANGES, sender)
    ? ['Cloudflare', 'cloudflare']
    : [`the CDN or load balancer at ${sender}`, sender];
  const fix = `add ${entry} to \`shoal domain set --trusted-proxies\``;
  return needsTls && scheme === 'http'
    ? fault(`${who} terminates TLS and is not trusted, so its clients get status 403: ${fix}`)
    : { faults: [], notes: [`tasks see the address of ${who} instead of the client's address: ${fix}`] };
}

function cloudflareFault({ isPlain, orderedBy }: CheckedDomain, answer: HttpAnswer | null): string {
  if (answer === null)
    return 'DNS points to Cloudflare, which did not answer in time: check that it can reach ports 80 and 443 of the hosts';
  if (!TLS_STATUSES.includes(answer.status))
    return `Cloudflare answers with status ${answer.status} instead of forwarding to this mesh: check that its records point to the hosts, and that its rules let /.well-known/ through`;
  if (isPlain)
    return 'Cloudflare connects over HTTPS, but the domain has only HTTP: set its SSL mode to Flexible, or add the domain without http://';
  const mode =
    orderedBy === null
      ? ''
      : 'set its SSL mode to Full instead of Full (strict) until the CA has issued a certificate, or ';
  return `Cloudflare does not accept the certificate of the hosts (status ${answer.status}): ${mode}store an origin certificate with \`shoal domain cert\``;
}
