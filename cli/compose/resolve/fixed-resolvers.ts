/**
 * Some files give a DNS service a fixed address and point other services at it with `dns`. Here hosts choose
 * the addresses, so nothing would answer at the fixed one. Such services use their host's resolver instead.
 */
import type { ProjectDraft } from '../draft.ts';
import { RESOLVERS } from '../keys/dns.ts';
import { note, type Report } from '../report.ts';

export const dropFixedResolvers = ({ services }: ProjectDraft, report: Report): void => {
  const owners = new Map<unknown, string>();
  for (const [name, { networks }] of services)
    for (const { address } of networks?.values() ?? []) if (address !== undefined) owners.set(address, name);
  for (const [name, draft] of services) {
    const wanted = draft.options?.get(RESOLVERS);
    if (!Array.isArray(wanted)) continue;
    const fixed = wanted.find((address) => owners.has(address));
    if (fixed === undefined) continue;
    const others = wanted.filter((address) => !owners.has(address));
    draft.options = new Map([...(draft.options ?? []), [RESOLVERS, others]]);
    const message = `${owners.get(fixed)} does not keep its fixed IP address in shoal, so the host's DNS resolvers are used instead`;
    note(report, 'no-effect', draft.at, `services.${name}.dns`, message);
  }
};
