/** Reads `dns`, `dns_search` and `dns_opt` of a service. */
import { isIP } from 'node:net';
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { readList, readParsed, readText, type Scope } from '../read/values.ts';
import { note } from '../report.ts';
import { type Key, option } from './key.ts';

type Read<T> = (value: Value, scope: Scope) => T | undefined;

/** Reads a list, or a single value in place of a list. */
const several =
  (what: string, read: Read<string>): Read<string[]> =>
  (value, scope) => {
    if (value.kind !== 'scalar') return readList(value, scope, what, read);
    const one = read(value, scope);
    return one === undefined ? undefined : [one];
  };

const readResolver: Read<string> = (value, scope) => {
  const address = readParsed(value, scope, 'the address of a resolver', (text) =>
    isIP(text) === 0 ? undefined : text,
  );
  if (address?.startsWith('127.') || address === '::1')
    note(
      scope.report,
      'no-effect',
      value.at,
      scope.key,
      `no effect here: ${address} is the container itself, and other names are forwarded to the host's resolvers`,
    );
  return address;
};

const PLACE = 'ContainerSpec.DNSConfig';
export const RESOLVERS = `${PLACE}.Nameservers`;

export const SERVICE_DNS: Key<Pick<ServiceDraft, 'options'>> = option(
  RESOLVERS,
  several('addresses of resolvers', readResolver),
);
export const SERVICE_DNS_SEARCH: Key<Pick<ServiceDraft, 'options'>> = option(
  `${PLACE}.Search`,
  several('domains', readText),
);
export const SERVICE_DNS_OPT: Key<Pick<ServiceDraft, 'options'>> = option(
  `${PLACE}.Options`,
  several('options', readText),
);
