/** Makes and removes networks. */
import { type Failure, failure } from '../contract/errors.ts';
import { ATTACHABLE_LABEL } from '../contract/labels.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { happened } from '../events.ts';
import { declaredNetworks, NETWORK_GROUP, type Network } from '../network/declared.ts';
import { rowMisfit, writeAt } from '../records/write.ts';
import { attachableOf } from '../services/attachments.ts';
import { removeService } from '../services/write.ts';
import type { State } from '../state.ts';
import { BUILT_IN, meshNetworksOf } from '../swarm/networks.ts';
import { inUse, missing } from '../swarm/objects.ts';
import { stampText } from '../time.ts';

/**
 * The number of networks is limited, since they share the space in the watermark row with services and files
 * (`records/watermark.ts`).
 */
const MOST_NETWORKS = 500;
const NAME = /^[a-zA-Z0-9][\w.-]{0,199}$/;

/** Services may be on the network already, as when `docker stack deploy` follows `shoal deploy`. */
export function createNetwork(state: State, network: Network): Failure | null {
  const { name } = network;
  const all = declaredNetworks(state.table);
  const body = { writes: 1, value: network };
  if (!NAME.test(name))
    return failure(
      'BAD_REQUEST',
      `network name '${name}': use letters, digits, '_', '.' or '-', at most 200`,
    );
  if ([...BUILT_IN, 'none'].includes(name) || all.some((one) => one.name === name))
    return failure('NAME_TAKEN', `network with name ${name} already exists`);
  if (all.length >= MOST_NETWORKS)
    return failure('BAD_REQUEST', `a mesh has at most ${MOST_NETWORKS} networks: remove some`);
  const misfit = rowMisfit(state.config.tunables, NETWORK_GROUP, body);
  if (misfit) return failure('BAD_REQUEST', `network ${name}: ${misfit}`);
  writeAt(state, 'service', stampText(state.meta.hlc, state.self), NETWORK_GROUP, body);
  happened(state, { kind: 'network.created', detail: name, host: null, by: state.self });
  return null;
}

/** A network that an operator has made says itself whether it is attachable, so a service's label leaves it out (rule A2). */
export function withoutDeclared({ table }: State, spec: ServiceSpec): ServiceSpec {
  const { [ATTACHABLE_LABEL]: given, ...others } = spec.Labels ?? {};
  if (given === undefined) return spec;
  const declared = new Set(declaredNetworks(table).map(({ name }) => name));
  const rest = attachableOf(spec).filter((name) => !declared.has(name));
  return { ...spec, Labels: rest.length > 0 ? { ...others, [ATTACHABLE_LABEL]: rest.join() } : others };
}

export function removeNetwork(state: State, name: string): Failure | null {
  const users = [...state.services.values()].filter((service) => meshNetworksOf(service).includes(name));
  if (users.length > 0) return inUse('network', name, users.map((service) => service.name).sort());
  const rows = declaredNetworks(state.table).filter((one) => one.name === name);
  if (rows.length === 0) return missing('network', name);
  for (const { id } of rows) removeService(state, id);
  happened(state, { kind: 'network.removed', detail: name, host: null, by: state.self });
  return null;
}
