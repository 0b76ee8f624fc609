/** A client of Docker's API that changes services, without HTTP. */

import { firstLineOf } from '../../../agent/base/system/error-text.ts';
import type { DockerRequest } from '../../../agent/serve/docker-api/handler.ts';
import { SERVICE_EDIT_ROUTES } from '../../../agent/serve/docker-api/swarm/service-edits.ts';
import { SERVICE_ROUTES } from '../../../agent/serve/docker-api/swarm/services.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { IMAGE_LABEL, STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { enter } from './fakes/life.ts';
import { type Bed, play } from './mesh.ts';

/** Returns a service as `docker stack deploy` sends it. */
export function fromStackFile(stack: string, spec: ServiceSpec): ServiceSpec {
  const { Image } = spec.TaskTemplate.ContainerSpec;
  return { ...spec, Labels: { ...spec.Labels, [STACK_LABEL]: stack, [IMAGE_LABEL]: Image } };
}

/** Creates, updates or removes a service. `said` has the error, or the warnings. */
export async function sendByDocker(
  bed: Bed,
  spec: ServiceSpec,
  { query = {}, gone = new AbortController().signal, removes = false } = {},
) {
  const { life, member, host } = bed.machines.get('h1')!;
  const held = serviceNamed(stateOf(host), spec.Name);
  const request = {
    host: { name: host.name, member },
    caller: { name: null, right: 'admin' },
    params: { id: held?.id },
    query: new URLSearchParams({ version: String(held?.version), ...query }),
    message: { headers: {} },
    bytes: Buffer.from(JSON.stringify(spec)),
    version: 50,
    gone,
  } as unknown as DockerRequest;
  const { handler } = removes
    ? SERVICE_ROUTES['DELETE /services/:id']!
    : SERVICE_EDIT_ROUTES[held ? 'POST /services/:id/update' : 'POST /services/create']!;
  const answer = { end: null as 'done' | 'failed' | null, said: '' };
  enter(life, async () => {
    try {
      const { Warnings } = Object(Object(await handler(request)).body);
      Object.assign(answer, { end: 'done', said: (Warnings ?? []).join('\n') });
    } catch (error) {
      Object.assign(answer, { end: 'failed', said: firstLineOf(error) });
    }
  });
  await play(bed, 120_000, () => answer.end);
  await play(bed, 12_000);
  return answer;
}
