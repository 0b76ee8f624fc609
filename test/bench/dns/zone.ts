/**
 * The zone of 1,000 services with 5 endpoints each, in the format of every server, and the questions about
 * it.
 */
import type { ZoneDelta, ZoneHost, ZoneService } from '../../../protocol/network/dns/zone-view.ts';

export const DOMAIN = 'shoal.internal';
const SERVICES = 1_000;
export const ENDPOINTS = 5;
const PORT = 30_000;

export const names: readonly string[] = Array.from({ length: SERVICES }, (_, i) => `svc${i + 1}.${DOMAIN}`);

const addressOf = (service: number, endpoint: number): string =>
  `10.${endpoint + 1}.${service >> 8}.${service & 0xff}`;

const each = <T>(make: (endpoint: number) => T): T[] =>
  Array.from({ length: ENDPOINTS }, (_, endpoint) => make(endpoint));

const HOSTS: ZoneHost[] = each((i) => ({
  id: `h${i}`,
  name: `h${i}`,
  address: `10.0.0.${i + 1}`,
  alive: true,
}));

/** `shift` moves every endpoint to another address. */
export const serviceAt = (at: number, shift = 0): ZoneService => ({
  id: `${at}`,
  name: `svc${at + 1}`,
  fullName: `svc${at + 1}`,
  tasks: each((i) => ({
    slot: `${i + 1}`,
    host: `h${i}`,
    hostName: `h${i}`,
    hostAddress: addressOf(at, i + shift),
    ports: [{ name: 'http', protocol: 'tcp', target: 80, published: PORT }],
    suspect: false,
  })),
});

export const wholeDelta = (): ZoneDelta => ({
  serial: 1,
  services: names.map((_, at) => [`${at}`, serviceAt(at)]),
  hosts: HOSTS,
});

/** The zone for dnsmasq: a hosts file. */
export const hostsFile = (): string =>
  names.flatMap((name, at) => each((i) => `${addressOf(at, i)} ${name}`)).join('\n');

/** The zone for unbound: local data with the same records. */
export const localData = (): string =>
  names
    .flatMap((name, at) =>
      each((i) => [
        `${name}. 1 IN A ${addressOf(at, i)}`,
        `_http._tcp.${name}. 1 IN SRV 0 1 ${PORT} ${i + 1}.${name}.`,
        `${i + 1}.${name}. 1 IN A ${addressOf(at, i)}`,
      ]).flat(),
    )
    .map((record) => `  local-data: "${record}"`)
    .join('\n');

/** Questions for dnsperf: one a line, each name once. */
export const questions = {
  A: names.map((name) => `${name} A`).join('\n'),
  SRV: names.map((name) => `_http._tcp.${name} SRV`).join('\n'),
} as const;
