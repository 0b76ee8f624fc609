/** Finds images whose ids differ between hosts: a tag that no registry has may mean another image on each host (rule N5). */

import { runningClaims } from '../../auction/slots/slots.ts';
import { digestOf } from '../../base/formats/image-name.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';

const SHOWN = 12;
const MAX_HOSTS = 3;

/** Returns one line for each host about the image that the service's tasks run there, or none if all run the same one. */
export function imageMismatchMessages(state: State, service: Service): Map<HostId, string> {
  const { Image: image } = service.spec.TaskTemplate.ContainerSpec;
  const told = digestOf(image) === null ? runningClaims(state, service) : [];
  const known = told.flatMap(({ row, body }) =>
    body.imageId ? [{ host: row.origin, id: body.imageId }] : [],
  );
  const byId = Map.groupBy(known, ({ id }) => id);
  if (byId.size < 2) return new Map();
  const places = [...byId].map(([id, where]) => ({ id, hosts: [...new Set(where.map(({ host }) => host))] }));
  const lineOf = (own: string): string => {
    const others = places.filter(({ id }) => id !== own);
    const there = others.map(({ id, hosts }) => `${short(id)} on ${listed(state, hosts)}`).join(', ');
    return `${image} has different ids: ${short(own)} here, ${there}`;
  };
  return new Map(places.flatMap(({ id, hosts }) => hosts.map((host) => [host, lineOf(id)])));
}

const short = (id: string): string => id.replace(/^sha256:/, '').slice(0, SHOWN);

function listed(state: State, hosts: HostId[]): string {
  return shortList(sortedNames(state, hosts), MAX_HOSTS);
}
