/** The API of domains. */

/** Directories of the certificate authorities that have a short name. */
export const AUTHORITIES = {
  letsencrypt: 'https://acme-v02.api.letsencrypt.org/directory',
  staging: 'https://acme-staging-v02.api.letsencrypt.org/directory',
} as const;

export interface DomainRoutes {
  /** Lists the domains with their routes, certificates and faults. Asks the proxies of all hosts, and public DNS. */
  'GET /domains': { out: DomainInfo[] };
  /** Gives a service domains. `routes` is written as in the label `shoal.host`. */
  'POST /services/:service/expose': { body: { routes: string }; out: { service: string; routes: string[] } };
  /** Takes domains away. A name without a path stands for all its paths, and for the redirects to it. */
  'POST /unexpose': { body: { routes: string }; out: { removed: string[] } };
  /** Stores the operator's own certificate. Both texts are in PEM. */
  'POST /domains/:name/certificate': { body: { chain: string; key: string }; out: CertificateInfo };
  /** Orders a certificate again without the pause after a failure, unless the CA has asked for that pause. */
  'POST /domains/:name/retry': { out: { name: string } };
  /** Returns the CA, the e-mail address for it and the image of the proxy. */
  'GET /domain-settings': { out: DomainSettings };
  /** Changes the given settings, and keeps all other settings. */
  'POST /domain-settings': { body: Partial<DomainSettings>; out: DomainSettings };
  /** Lets each host try the domains and published ports of services. Takes some seconds. */
  'GET /entry': { out: EntryInfo };
}

export interface DomainSettings {
  /** URL of the ACME directory */
  authority: string;
  /** PEM certificate by which the ACME server is trusted; null: the usual root CAs */
  root: string | null;
  /** e-mail address that the CA may write to */
  email: string | null;
  /** image with the program `caddy` */
  image: string;
}

export interface CertificateInfo {
  issuer: string;
  serial: string;
  /** ISO time in UTC */
  until: string;
  /** an operator has stored it, and has to renew it */
  isOwn: boolean;
}

export interface DomainInfo {
  name: string;
  /** ready: proxies serve the name; waiting: for proxies or the certificate; failed: `faults` says why */
  state: 'ready' | 'waiting' | 'failed';
  isPlain: boolean;
  /** tasks: how many take requests now */
  routes: { path: string; service: string; port: number; redirect: string | null; tasks: number }[];
  certificate: CertificateInfo | null;
  /** host that orders the next certificate; null: none is ordered for this name */
  orderedBy: string | null;
  /** hosts whose proxies serve the name */
  hosts: string[];
  /** addresses that DNS has for the name */
  addresses: string[];
  /** faults and how to fix them, one line each */
  faults: string[];
}

export interface EntryInfo {
  /** numbers of the domains and TCP ports that were tried, and of the hosts that tried them */
  names: number;
  ports: number;
  hosts: number;
  /** number of services whose addresses were tried; absent in answers of agents before 0.3 */
  addresses?: number;
  faults: string[];
}

/** Returns one line for each fault, prefixed with all names that have this fault. */
export function faultLines(all: readonly { name: string; faults: readonly string[] }[]): string[] {
  const found = all.flatMap(({ name, faults }) => faults.map((fault) => ({ name, fault })));
  return [...Map.groupBy(found, ({ fault }) => fault)].map(
    ([fault, owners]) =>
      `${owners
        .map(({ name }) => name)
        .sort()
        .join(', ')}: ${fault}`,
  );
}
