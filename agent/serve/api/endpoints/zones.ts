/** Endpoints for DNS zones. No answer contains a key. */

import { z } from 'zod';
import {
  domainNameFault,
  isWildcardDomain,
  normalizeDomain,
} from '../../../../protocol/base/formats/route.ts';
import { objectsExposedToRemoved } from '../../../../protocol/model/objects/exposed.ts';
import { loadObject as readObject } from '../../../../protocol/model/objects/store.ts';
import { publicZoneType, zoneRereadRequestType } from '../../../../protocol/model/objects/types/dns-zone.ts';
import { publicZoneOf } from '../../../../protocol/network/domains/zones/zone.ts';
import { listPublicZones, zoneLimitFaults } from '../../../../protocol/views/queries/zones.ts';
import { ApiError } from '../../../base/api-error.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';

const TTL = 'write the TTL in seconds, from 1 to 3600';
const addBody = z.strictObject({
  zone: z.string().max(300),
  provider: z.enum(['cloudflare', 'rfc2136']),
  key: z.string().max(10_000, 'the file is too large for a key'),
  server: z.string().max(500).optional(),
  ttl: z.number().int(TTL).min(1, TTL).max(3_600, TTL).optional(),
  isCertificatesOnly: z.boolean().optional(),
  isPrivate: z.boolean().optional(),
});
const takeBody = z.strictObject({ replace: z.array(z.string().max(400)).max(200).optional() });

const refuse = (error: unknown): never => {
  throw new ApiError('BAD_REQUEST', oneLineOf(error));
};

/** Makes the duty read the zone at once. */
const check = (request: ApiRequest, name: string) =>
  runAuthorizedCommand(request, {
    command: 'putObject',
    type: zoneRereadRequestType.type,
    name,
    value: { at: Date.now() },
  });

export const dnsZoneEndpoints = {
  'GET /zones': async (request) => ({ data: readState(request, listPublicZones) }),
  'POST /zones': async (request) => {
    const given = validateBody(addBody, request.body);
    const name = normalizeDomain(given.zone);
    if (domainNameFault(name) !== null || isWildcardDomain(name))
      refuse('write the name of the zone, such as example.com, with xn-- for non-ASCII characters');
    const { verifyNewZone: triedZone } = await import('../../../features/domains/zones/add.ts');
    const value = await triedZone(name, given).catch(refuse);
    // A new object is encrypted with a new key, so the old zone key in it would no longer count as exposed
    // (rule S2).
    const exposed = readState(request, (state) => objectsExposedToRemoved(state, publicZoneType));
    const readers = exposed.find((one) => one.value?.key === value.key)?.hosts.join(', ');
    if (readers)
      refuse(
        `${readers} had access to this key before being removed from the mesh: revoke the key, and use a new one`,
      );
    const answer = await runAuthorizedCommand(request, {
      command: 'putObject',
      type: publicZoneType.type,
      name,
      value,
    });
    await check(request, name);
    const notes = readState(request, (state) => zoneLimitFaults(state, name));
    return { ...answer, data: { zone: name, notes } };
  },
  'DELETE /zones/:zone': async (request) => {
    const name = normalizeDomain(request.params['zone'] ?? '');
    const remove = (type: string) =>
      runAuthorizedCommand<{ removed: string }>(request, { command: 'removeObject', type, name });
    const answer = await remove(publicZoneType.type);
    if (readState(request, (state) => readObject(state, zoneRereadRequestType, name)))
      await remove(zoneRereadRequestType.type);
    return answer;
  },
  'POST /domains/:name/take': async (request) => {
    const name = normalizeDomain(request.params['name'] ?? '');
    const { replace } = validateBody(takeBody, request.body ?? {});
    const { takeOverDnsRecords: takeName } = await import('../../../features/domains/zones/take.ts');
    const data = await takeName(memberOf(request), name, replace).catch(refuse);
    const zone = readState(request, (state) => publicZoneOf(state, name));
    if (data.isTaken && zone) await check(request, zone.name);
    return { data };
  },
} satisfies Partial<ApiHandlers>;
