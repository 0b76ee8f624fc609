import type { ServiceSpec } from '../../../base/contract/spec.ts';
import {
  list,
  matching,
  object,
  optional,
  readIfValid,
  text,
  type Validator,
} from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

interface DnsConfig {
  Nameservers?: string[] | undefined;
  Search?: string[] | undefined;
  Options?: string[] | undefined;
}

const ADDRESS = /^(\d{1,3}(\.\d{1,3}){3}|[\da-f:]*:[\da-f:.]*)$/i;

const address = matching(100, ADDRESS, 'the address of a DNS server');

const check: Validator<DnsConfig> = object({
  Nameservers: optional(list(address, 20)),
  Search: optional(list(text(255), 20)),
  Options: optional(list(text(100), 20)),
});

/**
 * Containers query the mesh's DNS, which forwards all other names to these resolvers
 * (`network/dns/publish.ts`). So service names go on working. `reconcile/containers/plan.ts` puts the search
 * domains after the mesh's own.
 */
export const dnsOption: SpecOption<DnsConfig> = {
  key: 'TaskTemplate.ContainerSpec.DNSConfig',
  check,
  toDocker: ({ Nameservers, Search, Options }) => ({
    HostConfig: {
      ...(Nameservers?.length && { Dns: Nameservers }),
      ...(Search?.length && { DnsSearch: Search }),
      ...(Options?.length && { DnsOptions: Options }),
    },
  }),
  name: 'dns',
  reach: 'stack',
};

export function dnsConfigOf({ TaskTemplate }: ServiceSpec): DnsConfig {
  const held = TaskTemplate.ContainerSpec['DNSConfig'];
  if (held === undefined || held === null) return {};
  return readIfValid(check, held, dnsOption.key) ?? {};
}

/** True for a loopback address. It means the container itself, so the agent cannot forward queries to it. */
export const isLoopback = (resolver: string): boolean => resolver.startsWith('127.') || resolver === '::1';
