/** Asks a person before a deploy takes a volume away from a service. A script goes on, and gets the agent's note. */
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { unmountedNote } from '../../protocol/base/words/unmounted-note.ts';
import type { Context } from '../context.ts';
import { badRequest } from '../failure.ts';
import { ask } from '../output/confirm.ts';
import { orLast } from '../wait/look.ts';

function mounts({ TaskTemplate }: ServiceSpec, volume: string): boolean {
  const all = TaskTemplate.ContainerSpec['Mounts'];
  return Array.isArray(all) && all.some(({ Source }) => Source === volume);
}

export async function confirmUnmounts(context: Context, body: { services: ServiceSpec[] }): Promise<void> {
  const { stdin, stderr } = context.io;
  if (context.json || !stdin?.isTTY || !stderr.isTTY) return;
  const listed = await orLast(context.call('GET /volumes', {}), null);
  // A plan asks the registries, so most deploys do without one.
  const possible = (listed?.data ?? [])
    .filter(({ unnamed }) => !unnamed)
    .flatMap(({ name, services }) =>
      body.services
        .filter((spec) => services.includes(spec.Name))
        .filter((spec) => !mounts(spec, name) && !mounts(spec, name.replace(/\.\d+$/, '')))
        .map(({ Name }) => unmountedNote(Name, name)),
    );
  if (possible.length === 0) return;
  const { data: plans } = await context.call('POST /deploy/plan', { body });
  const losses = possible.filter((note) => plans.some(({ notes }) => notes?.includes(note)));
  if (losses.length === 0) return;
  if (!(await ask(context, 'takes a volume away', `${losses.join('.\n')}. Continue?`)))
    throw badRequest('nothing was changed');
}
