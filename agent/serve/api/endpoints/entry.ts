/**
 * Has all hosts test the published ports and domains of services. A fault that several hosts find is reported
 * once.
 */

import { domainFaultLines } from '../../../../protocol/base/formats/domains.ts';
import { hostName, liveHosts } from '../../../../protocol/membership/verdict/view.ts';
import { countVirtualIps } from '../../../../protocol/views/queries/addresses.ts';
import { ingressTests } from '../../../../protocol/views/queries/entry.ts';
import { type AskContext, askHosts } from '../../../between/calls/ask-hosts.ts';
import { remoteIngressCheck } from '../../../features/domains/calls.ts';
import type { DomainsRuntime } from '../../../features/domains/open.ts';
import { reportDomains } from '../../../features/domains/report.ts';
import { type ApiHandlers, memberOf } from '../../requests/handler.ts';

const CHECK_MS = 10_000;

export const ingressCheckEndpoints = {
  'GET /entry': async (request) => {
    const member = memberOf(request);
    const { loop, domains } = member;
    const { names, ports, cutOff = [] } = loop.read(ingressTests);
    const addresses = loop.read(countVirtualIps);
    const hosts =
      names.length + ports.length + cutOff.length + addresses > 0 ? [...loop.read(liveHosts)] : [];
    const [reported, asked] = await Promise.all([
      reportDomains(member),
      askHosts(member, hosts, CHECK_MS, { here: domains.check, there: remoteIngressCheck }),
    ]);
    const tried = asked.map((one) => ({
      name: loop.read((state) => hostName(state, one.host)),
      faults: 'answer' in one ? one.answer : [`nothing was checked: ${one.reason}`],
    }));
    const faults = [...domainFaultLines(reported), ...domainFaultLines(tried).map((line) => `from ${line}`)];
    return { data: { names: names.length, ports: ports.length, addresses, hosts: hosts.length, faults } };
  },
} satisfies Partial<ApiHandlers<AskContext & { domains: DomainsRuntime }>>;
