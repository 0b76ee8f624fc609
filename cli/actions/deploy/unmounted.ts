/** Asks a person before a deploy takes a volume or folder away from a service. A script goes on, and gets the agent's note. */
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { isUnmountedNote, mountTargets } from '../../../protocol/base/words/unmounted-note.ts';
import { badRequest } from '../../base/failure.ts';
import { ask } from '../../connection/confirm.ts';
import type { Context } from '../../connection/context.ts';
import { orLast } from '../../follow/wait/look.ts';

async function losesPath(context: Context, spec: ServiceSpec): Promise<boolean> {
  const held = await orLast(context.call('GET /services/:service', { params: { service: spec.Name } }), null);
  const kept = mountTargets(spec);
  return held !== null && mountTargets(held.data.spec).some((target) => !kept.includes(target));
}

export async function confirmUnmounts(context: Context, body: { services: ServiceSpec[] }): Promise<void> {
  const { stdin, stderr } = context.io;
  if (context.json || !stdin?.isTTY || !stderr.isTTY) return;
  const listed = await orLast(context.call('GET /volumes', {}), null);
  const users = (listed?.data ?? []).flatMap(({ unnamed, services }) => (unnamed ? [] : services));
  const withData = body.services.filter(({ Name }) => users.includes(Name));
  // A plan asks the registries, so most deploys do without one.
  const mayLose = await Promise.all(withData.map((spec) => losesPath(context, spec)));
  if (!mayLose.includes(true)) return;
  const { data: plans } = await context.call('POST /deploy/plan', { body });
  const losses = plans.flatMap(({ notes = [] }) => notes.filter(isUnmountedNote));
  if (losses.length === 0) return;
  if (!(await ask(context, 'takes a volume away', `${losses.join('.\n')}. Continue?`)))
    throw badRequest('nothing was changed');
}
