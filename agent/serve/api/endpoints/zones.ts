/** Endpoints for DNS zones. No answer contains a key. */

import { z } from 'zod';
import { cleanName, isWildcard, nameFault } from '../../../../protocol/base/formats/route.ts';
import { exposedObjects } from '../../../../protocol/model/objects/exposed.ts';
import { read as readObject } from '../../../../protocol/model/objects/store.ts';
import { dnsZone, zoneCheck } from '../../../../protocol/model/objects/types/dns-zone.ts';
import { zoneOf } from '../../../../protocol/network/domains/zones/zone.ts';
import { limitsOfZone, listZones } from '../../../../protocol/views/queries/zones.ts';
import { ApiError } from '../../../base/api-error.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { command, type Handlers, memberOf, type Request, read } from '../../requests/handler.ts';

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
const check = (request: Request, name: string) =>
  command(request, { command: 'putObject', type: zoneCheck.type, name, value: { at: Date.now() } });

export const zones = {
  'GET /zones': async (request) => ({ data: read(request, listZones) }),
  'POST /zones': async (request) => {
    const given = readBody(addBody, request.body);
    const name = cleanName(given.zone);
    if (nameFault(name) !== null || isWildcard(name))
      refuse('write the name of the zone, such as example.com, with xn-- for non-ASCII characters');
    const { triedZone } = await import('../../../features/domains/zones/add.ts');
    const value = await triedZone(name, given).catch(refuse);
    // A new object is encrypted with a new key, so the old zone key in it would no longer count as exposed (rule S2).
    const exposed = read(request, (state) => exposedObjects(state, dnsZone));
    const readers = exposed.find((one) => one.value?.key === value.key)?.hosts.join(', ');
    if (readers)
      refuse(
        `${readers} had access to this key before being removed from the mesh: revoke the key, and use a new one`,
      );
    const answer = await command(request, { command: 'putObject', type: dnsZone.type, name, value });
    await check(request, name);
    const notes = read(request, (state) => limitsOfZone(state, name));
    return { ...answer, data: { zone: name, notes } };
  },
  'DELETE /zones/:zone': async (request) => {
    const name = cleanName(request.params['zone'] ?? '');
    const remove = (type: string) =>
      command<{ removed: string }>(request, { command: 'removeObject', type, name });
    const answer = await remove(dnsZone.type);
    if (read(request, (state) => readObject(state, zoneCheck, name))) await remove(zoneCheck.type);
    return answer;
  },
  'POST /domains/:name/take': async (request) => {
    const name = cleanName(request.params['name'] ?? '');
    const { replace } = readBody(takeBody, request.body ?? {});
    const { takeName } = await import('../../../features/domains/zones/take.ts');
    const data = await takeName(memberOf(request), name, replace).catch(refuse);
    const zone = read(request, (state) => zoneOf(state, name));
    if (data.isTaken && zone) await check(request, zone.name);
    return { data };
  },
} satisfies Partial<Handlers>;
