/**
 * Looks for `external` networks that do not exist, since a mistyped name would simply be created. The client does this, so that it
 * covers every route that takes a compose file.
 */
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { nearestName } from '../../../protocol/base/text/nearest.ts';
import { badRequest } from '../../base/failure.ts';
import type { AnyFinding } from '../../follow/findings.ts';
import type { Deploy } from './request.ts';

const isOn = (name: string) => (spec: ServiceSpec) =>
  Object.values(Object(spec['Networks'])).some((one) => Object(one).Target === name);

/** Returns a note for each missing network. Throws CommandError if another network has a similar name. */
export async function checkExternalNetworks({ context, loaded }: Deploy): Promise<AnyFinding[]> {
  const used = loaded.externalNetworks.filter((name) => loaded.services.some(isOn(name)));
  if (used.length === 0) return [];
  const { data: networks } = await context.call('GET /networks', {});
  const isOwn = (service: string): boolean => service.startsWith(`${loaded.stack}_`);
  // A network without services was made by an operator.
  const others = networks
    .filter(({ name, services }) => !used.includes(name) && (services.length === 0 || !services.every(isOwn)))
    .map(({ name }) => name);
  const missing = used.filter((name) => !networks.some((one) => one.name === name));
  return missing.map((name) => {
    const fault = `no other stack has the external network ${name}`;
    const near = nearestName(name, others);
    const fix = `For a new network, write \`name: ${name}\` in place of \`external\``;
    if (near) throw badRequest(`${fault}; did you mean ${near}? ${fix}`);
    const text = `${fault}, so only this stack's services are on that network`;
    return { kind: 'external-network', level: 'note', text };
  });
}
