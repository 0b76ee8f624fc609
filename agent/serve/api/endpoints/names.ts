/** Endpoints that show the status of the agent's DNS server, and its answer to a query from this host. */
import { explainDns } from '../../../../protocol/network/dns/explain.ts';
import type { Dns } from '../../../drivers/dns/server.ts';
import { type ApiHandlers, memberOf } from '../../requests/handler.ts';

export const dnsEndpoints = {
  'GET /dns': async (request) => {
    const { bound, failed, zone } = memberOf(request).dns;
    return { data: { domain: zone.domain, listen: bound, failed } };
  },
  'GET /dns/:name': async (request) => {
    const { dns } = memberOf(request);
    const type = (request.query.get('type') ?? 'ANY').toUpperCase();
    return { data: explainDns(dns.zone, request.params['name'] ?? '', type, '127.0.0.1') };
  },
} satisfies Partial<ApiHandlers<{ dns: Dns }>>;
