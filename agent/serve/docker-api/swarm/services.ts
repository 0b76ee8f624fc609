/** The routes that read and remove services. */
import { modeOf } from '../../../../protocol/model/services/parts.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import { findObject } from '../../../../protocol/views/swarm/objects.ts';
import { swarmService } from '../../../../protocol/views/swarm/services.ts';
import { withDefaults } from '../../../../protocol/views/swarm/shown-spec.ts';
import { type DockerRequest, type DockerRoutes, forAdmins, forReaders } from '../handler.ts';
import { filtersOf, flagOf } from '../input.ts';
import { cached, listOf } from './cache.ts';
import { look, order, orRefuse } from './core.ts';
import { COMMON_FILTERS, idIn, isAmong, matches } from './input.ts';

const plain = cached(swarmService);
const counted = cached((state, service: Service) => swarmService(state, service, true));

export const allServices = (request: DockerRequest): Service[] =>
  look(request, (state) => [...state.services.values()].sort((a, b) => (a.id < b.id ? -1 : 1)));

/**
 * Shortest id prefix. Ids begin with the time, so all begin alike, and a short unknown name must not match as a
 * prefix.
 */
const MIN_ID = 4;

export const namedService = (request: DockerRequest, wanted = idIn(request)): Service =>
  orRefuse(
    findObject('service', wanted, allServices(request), ({ id, name }) => [
      wanted.length < MIN_ID ? '' : id,
      name,
    ]),
  );

export const SERVICES: DockerRoutes = {
  'GET /services': forReaders((request) => {
    const filters = filtersOf(request, [...COMMON_FILTERS, 'mode', 'runtime']);
    const services = allServices(request).filter(
      ({ id, name, spec }) =>
        matches(filters, id, name, spec.Labels) &&
        isAmong(modeOf(spec), filters.mode) &&
        isAmong('container', filters.runtime),
    );
    const show = flagOf(request, 'status') ? counted : plain;
    return listOf(look(request, (state) => services.map((service) => show(state, service))));
  }),
  'GET /services/:id': forReaders((request) =>
    look(request, (state) => {
      const shown = plain(state, namedService(request));
      return {
        body: flagOf(request, 'insertDefaults') ? { ...shown, Spec: withDefaults(state, shown.Spec) } : shown,
      };
    }),
  ),
  'DELETE /services/:id': forAdmins(async (request) => {
    await order(request, { command: 'removeServices', services: [namedService(request).id] });
    return {};
  }),
};
