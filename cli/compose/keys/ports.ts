/**
 * Reads `ports` of a service. A port with a number is open on every host where its service belongs. One
 * without a number, or with an address, opens only on the hosts that run a task, as with mode `host`. `[::]`
 * counts as an address, since ports on every host are IPv4 only.
 */

import { isIP } from 'node:net';
import type { PortDraft, ServiceDraft } from '../draft.ts';
import { countSize } from '../read/limits.ts';
import type { Position } from '../read/position.ts';
import type { Value } from '../read/tree.ts';
import {
  asNumber,
  isNull,
  readChoice,
  readInteger,
  readList,
  readParsed,
  readText,
  reject,
  rejectUnsupported,
  type Scope,
} from '../read/values.ts';
import { note } from '../report.ts';
import { field, type Keys, needless, readKeys } from './key.ts';

interface LongPort {
  address?: string;
  name?: string;
  protocol?: 'tcp' | 'udp';
  target?: number;
  published?: number;
  mode?: 'host' | 'ingress';
}

const PROTOCOLS = ['tcp', 'udp'] as const;
const SHORT_FORM = 'a port such as 8080:80, 80/udp or 3000-3002:80-82';

export const ANY_IPV4 = '0.0.0.0';
export const ANY_IPV6 = '::';

/** Reads the host address at which a port opens. An empty address means all addresses. */
const readAddress = (text: string): string | undefined => {
  const address = /^\[(.*)\]$/.exec(text)?.[1] ?? text;
  if (address !== '' && !isIP(address)) return undefined;
  return /^[0:]+$/.test(address) ? ANY_IPV6 : address;
};

const isEverywhere = (address = ''): boolean => address === '' || address === ANY_IPV4;

/** Compose gives each replica one port of such a range. */
const refuseRange = (value: Value, scope: Scope, single: string): undefined =>
  rejectUnsupported(
    value,
    scope,
    `a range of host ports for one container port is not supported: use ${single}, which serves all replicas`,
  );

const readPublished = (value: Value, scope: Scope): number | undefined => {
  const range = value.kind === 'scalar' && value.text.includes('-') ? parseRange(value.text) : undefined;
  return range
    ? refuseRange(value, scope, `published: ${range.first}`)
    : readInteger(value, scope, 0, 65_535, 'a port, 1 to 65535, or 0 for any free one');
};

const readPort = (value: Value, scope: Scope): number | undefined =>
  readInteger(value, scope, 1, 65_535, 'a port, 1 to 65535');

export const LONG_PORT_KEYS: Keys<LongPort> = {
  app_protocol: needless('it does not affect routing'),
  host_ip: field('address', (value, scope) =>
    readParsed(value, scope, 'an address of the host, such as 127.0.0.1', readAddress),
  ),
  mode: field('mode', (value, scope) => readChoice(value, scope, ['host', 'ingress'])),
  name: field('name', readText),
  protocol: field('protocol', (value, scope) => readChoice(value, scope, PROTOCOLS)),
  published: field('published', readPublished),
  target: field('target', readPort),
};

const portDraft = (
  { address, name, protocol = 'tcp', target, published = 0, mode }: LongPort & { target: number },
  at: Position,
): PortDraft => ({
  at,
  ...(name === undefined ? {} : { Name: name }),
  Protocol: protocol,
  TargetPort: target,
  ...(published === 0 ? {} : { PublishedPort: published }),
  PublishMode: published === 0 || !isEverywhere(address) ? 'host' : (mode ?? 'ingress'),
  ...(address !== undefined && !isEverywhere(address) && { address }),
  ...(address === ANY_IPV4 && { isIpv4: true }),
  ...(mode === 'ingress' && { saysIngress: true }),
});

const readLong = (value: Value, scope: Scope): PortDraft[] | undefined => {
  const draft: LongPort = {};
  readKeys(LONG_PORT_KEYS, value, draft, scope);
  const { target } = draft;
  if (target !== undefined) {
    const port = portDraft({ ...draft, target }, value.at);
    if (draft.mode === 'ingress' && port.PublishMode === 'host')
      note(
        scope.report,
        'host-port',
        value.at,
        `${scope.key}.mode`,
        'the port opens only on the hosts that run a task: to open it on every host, set a published port and no host address',
      );
    return [port];
  }
  // A wrong target was reported already.
  const isMissing = value.kind === 'map' && !value.entries.has('target');
  return isMissing ? reject(value, scope, 'expected target, the port inside the container') : undefined;
};

/** Splits `80` or `80-82` into the first and the last port. */
const parseRange = (text: string): { first: number; last: number } | undefined => {
  const match = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text);
  if (!match) return undefined;
  const first = Number(match[1]);
  const last = Number(match[2] ?? match[1]);
  return last < first || last > 65_535 ? undefined : { first, last };
};

/** Pairs [target, published]. Published 0 means any free port. */
const pairPorts = (targets: string, published: string | undefined): [number, number][] | undefined => {
  const inside = parseRange(targets);
  const outside = parseRange(published ?? '0');
  if (!inside || inside.first === 0 || !outside) return undefined;
  const isFree = outside.last === 0;
  if (!isFree && outside.last - outside.first !== inside.last - inside.first) return undefined;
  const length = inside.last - inside.first + 1;
  return Array.from({ length }, (_, step) => [inside.first + step, isFree ? 0 : outside.first + step]);
};

const readShort = (value: Value, scope: Scope): PortDraft[] | undefined => {
  const text = readParsed(value, scope, SHORT_FORM, (written) => asNumber(value, written));
  if (text === undefined) return undefined;
  const [rest = '', protocolText = 'tcp', ...more] = text.split('/');
  const [, before = '', ports = ''] = /^(?:(.*):(?=[^:]*:[^:]*$))?(.*)$/.exec(rest) ?? [];
  const parts = ports.split(':');
  const protocol = PROTOCOLS.find((known) => known === protocolText.toLowerCase());
  if (!protocol || more.length > 0) return reject(value, scope, `expected /tcp or /udp, found '${text}'`);
  const address = readAddress(before);
  if (address === undefined)
    return reject(value, scope, `expected an address of the host before the ports, found '${before}'`);
  const [targets, outside] = [parts.at(-1)!, parts.length === 2 ? parts[0] || undefined : undefined];
  const pairs = pairPorts(targets, outside);
  const first = parseRange(outside ?? '')?.first;
  if (!pairs && first && pairPorts(targets, `${first}`))
    return refuseRange(value, scope, `"${first}:${targets}${protocol === 'udp' ? '/udp' : ''}"`);
  if (!pairs) return reject(value, scope, `expected ${SHORT_FORM}, found '${text}'`);
  return pairs.map(([target, published]) => portDraft({ address, protocol, target, published }, value.at));
};

export const portId = ({ Protocol, PublishedPort, TargetPort }: PortDraft): string =>
  `${PublishedPort ?? `to ${TargetPort}`}/${Protocol}`;

/**
 * Adds a port's address to those already `taken` for its number. Returns false if it overlaps one of them.
 */
function takeAddress(taken: Set<string>, { address, isIpv4 }: PortDraft): boolean {
  const own = address ?? (isIpv4 ? ANY_IPV4 : 'all');
  const whole = own.includes(':') ? ANY_IPV6 : ANY_IPV4;
  const rivals = ['all', whole, own === whole ? `part of ${whole}` : own];
  const isFree = own === 'all' ? taken.size === 0 : !rivals.some((rival) => taken.has(rival));
  taken.add(own).add(`part of ${whole}`);
  return isFree;
}

export const readPorts = (value: Value, scope: Scope): PortDraft[] | undefined => {
  const seen: PortDraft[] = [];
  const addresses = new Map<string, Set<string>>();
  readList(value, scope, 'ports', (item, inner) => {
    const ports = (item.kind === 'scalar' ? readShort(item, inner) : readLong(item, inner)) ?? [];
    countSize(scope.report.size, item.at, Math.max(0, ports.length - 1), 0);
    for (const port of ports) {
      const name = `${port.PublishedPort ?? port.TargetPort}/${port.Protocol}`;
      const taken = addresses.getOrInsertComputed(portId(port), () => new Set());
      if (takeAddress(taken, port)) seen.push(port);
      else reject(item, inner, `${name} is listed twice; keep one`);
    }
    return ports;
  });
  return value.kind === 'list' ? seen : undefined;
};

/**
 * Reads `expose`. Containers reach each other on every port without it, so an unreadable entry gets only a
 * note.
 */
export const readExpose = (value: Value, scope: Scope): ServiceDraft['expose'] =>
  (value.kind === 'list' ? value.items : [value]).flatMap((item) => {
    if (isNull(item)) return [];
    const text =
      item.kind === 'scalar' ? readParsed(item, scope, 'a port', (one) => asNumber(item, one)) : '';
    const [, ports = '', protocol = 'tcp'] =
      /^([^/]*)(?:\/(tcp|udp|sctp))?$/.exec(text?.toLowerCase() ?? '') ?? [];
    const range = parseRange(ports);
    if (range && range.first > 0) return protocol === 'tcp' ? { at: item.at, ...range } : [];
    note(
      scope.report,
      'no-effect',
      item.at,
      scope.key,
      'ignored: expected a port such as 3000, 53/udp or 8000-8010',
    );
    return [];
  });
