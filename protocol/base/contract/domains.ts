/** The API of domains. */

import type { ConfirmOption, Finding } from './findings.ts';
import type { DomainOrPortHealth } from './status.ts';
import type { DnsRecordStatus } from './zones.ts';

export interface DomainApiRoutes {
  /**
   * Lists the domains with their routes, certificates and faults. Asks the proxies of all hosts, and public
   * DNS.
   */
  'GET /domains': { out: DomainInfo[] };
  /**
   * Gives a service domains. `routes` is written as in the label `shoal.host`, and `access` as in
   * `shoal.access`. `options` are those of `shoal.proxy-options`.
   */
  'POST /services/:service/expose': {
    query: ConfirmOption;
    body: { routes: string; access?: string; options?: string[] };
    out: { service: string; routes: string[]; notes?: string[]; findings?: Finding[] };
  };
  /** Takes domains away. A name without a path stands for all its paths, and for the redirects to it. */
  'POST /unexpose': {
    query: ConfirmOption;
    body: { routes: string };
    out: { removed: string[]; notes?: string[]; findings?: Finding[] };
  };
  /** Stores the operator's own certificate. Both texts are in PEM. */
  'POST /domains/:name/certificate': { body: { chain: string; key: string }; out: CertificateInfo };
  /**
   * Orders or renews a certificate now, unless the CA has asked for a pause. `replaces` is the serial number
   * of the present certificate.
   */
  'POST /domains/:name/retry': { out: { name: string; replaces: string | null } };
  /** Returns the CA, the e-mail address for it, the image of the proxy and the trusted proxies. */
  'GET /domain-settings': { out: IngressSettings };
  /** Changes the given settings, and keeps all other settings. */
  'POST /domain-settings': { body: Partial<IngressSettings>; out: IngressSettings };
  /** Lets each host try the domains and published ports of services. Takes some seconds. */
  'GET /entry': { out: IngressCheckInfo };
  /** Requests the front pages of a stack's or a service's domains from its tasks. Takes up to ten seconds. */
  'GET /visits/:name': { out: VisitInfo[] };
  /**
   * Returns a line for each front page of a stack or a service that answers with status 500, also at
   * published web ports.
   */
  'GET /visits/:name/errors': { out: string[] };
}

export interface IngressSettings {
  /** URL of the ACME directory */
  authority: string;
  /** PEM certificate by which the ACME server is trusted; null: the usual root CAs */
  root: string | null;
  /** contact of the account, for CAs that ask for one */
  email: string | null;
  /** image with the program `caddy` */
  image: string;
  /**
   * addresses, CIDR ranges, `cloudflare` or `private`: the senders whose `X-Forwarded-For` and
   * `X-Forwarded-Proto` count
   */
  trustedProxies: string[];
  /**
   * request headers with `_` or `.` in their names that reach the tasks; Caddy 2.11.5 and newer drop all
   * others
   */
  keptHeaders: string[];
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
  /**
   * ready: proxies serve the name, and it has no problem; waiting: for proxies, the certificate or a task's
   * first answer; failed: `faults` says why
   */
  state: 'ready' | 'waiting' | 'failed';
  /** what visitors get at each route that leads to a service */
  health?: DomainOrPortHealth[];
  /** the proxies and the certificate are ready, whatever the tasks answer */
  isServed?: boolean;
  isPlain: boolean;
  /**
   * tasks: how many take requests now; access: as in the label `shoal.access`, and absent for a public route.
   * The console has one route, whose service is empty.
   */
  routes: {
    path: string;
    service: string;
    port: number;
    redirect: string | null;
    tasks: number;
    access?: string;
    /** only an earlier release of the service has this route, so it ends once a deploy has worked */
    isKept?: true;
  }[];
  certificate: CertificateInfo | null;
  /** host that orders the next certificate; null: none is ordered for this name */
  orderedBy: string | null;
  /** open: an order is under way; refused: the CA has refused the last try, or asks for a pause */
  order: 'open' | 'refused' | null;
  /** hosts whose proxies serve the name */
  hosts: string[];
  /** addresses that DNS has for the name */
  addresses: string[];
  /** one of `addresses` leads to this mesh, or the mesh keeps the records itself */
  pointsHere?: boolean;
  /**
   * a CDN, load balancer or router answers at one of `addresses`, but HTTPS fails there; `faults` says why
   */
  failsHttps?: boolean;
  /** the records of the name, if a zone of the mesh keeps them */
  records?: DnsRecordStatus;
  /** faults and how to fix them, one line each */
  faults: string[];
  /** advice about a domain that works, one line each */
  notes?: string[];
}

interface VisitInfo {
  service: string;
  /** one of its domains */
  name: string;
  /** why the application rejects this name, and how to fix that */
  faults: string[];
}

export interface IngressCheckInfo {
  /** numbers of the domains and TCP ports that were tried, and of the hosts that tried them */
  names: number;
  ports: number;
  hosts: number;
  /** number of services whose addresses were tried */
  addresses: number;
  faults: string[];
}
