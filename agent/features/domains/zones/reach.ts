/**
 * The call `reach`: a host tests which public addresses of the mesh's hosts answer with the mesh's id
 * (rule E13).
 */

import { list, object, text } from '../../../../protocol/base/wire/shape.ts';
import { dnsFitnessByAddress } from '../../../../protocol/network/domains/zones/hosts.ts';
import { MAX_ZONE_ADDRESSES } from '../../../../protocol/network/domains/zones/zone.ts';
import { queryCall } from '../../../between/calls/question.ts';
import type { Core } from '../../../loop/core.ts';
import { MESH_ID_PATH } from '../proxy/config.ts';
import { askHttp } from '../request.ts';

export const PUBLIC_IP_PROBE_TIMEOUT_MS = 1_500;

const addresses = list(text(45), MAX_ZONE_ADDRESSES);

export const probePublicIpsCall = queryCall({
  call: 'reach',
  wanted: object({ addresses }),
  answer: addresses,
  key: 'addresses',
  async here({ loop }: Core, wanted: { addresses: string[] }) {
    // Only addresses from this host's own rows are tried, so a caller cannot make it probe others.
    const [known, mesh] = loop.read((state) => [dnsFitnessByAddress(state), state.identity.mesh] as const);
    const tries = wanted.addresses
      .filter((host) => known.has(host))
      .map(async (host) => {
        const answer = await askHttp({ host, path: MESH_ID_PATH }, PUBLIC_IP_PROBE_TIMEOUT_MS).catch(
          () => null,
        );
        return answer?.text === mesh ? [host] : [];
      });
    return (await Promise.all(tries)).flat();
  },
});
