/** The routes that read and remove services. */
import { sidecarConfirmation } from '../../../../protocol/control/guards/start-order.ts';
import { modeOf } from '../../../../protocol/model/services/parts.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import { findSwarmObject } from '../../../../protocol/views/swarm/objects.ts';
import { swarmService } from '../../../../protocol/views/swarm/services.ts';
import { withDefaults } from '../../../../protocol/views/swarm/shown-spec.ts';
import { type DockerRequest, type DockerRoutes, forAdmins, forReaders } from '../handler.ts';
import { dockerFiltersOf, queryFlag } from '../input.ts';
import { cachedByState, cachedListReply } from './cache.ts';
import { orSwarmError, readSwarm, swarmCommand } from './core.ts';
import { COMMON_FILTERS, idParam, matchesExact, matchesFilters } from './input.ts';

const plain = cachedByState(swarmService);
const counted = cachedByState((state, service: Service) => swarmService(state, service, true));

export const allServices = (request: DockerRequest): Service[] =>
  readSwarm(request, (state) => [...state.services.values()].sort((a, b) => (a.id < b.id ? -1 : 1)));

/**
 * Shortest id prefix. Ids begin with the time, so all begin alike, and a short unknown name must not match as
 * a prefix.
 */
const MIN_ID = 4;

export const namedService = (request: DockerRequest, wanted = idParam(request)): Service =>
  orSwarmError(
    findSwarmObject('service', wanted, allServices(request), ({ id, name }) => [
      wanted.length < MIN_ID ? '' : id,
      name,
    ]),
  );

export const SERVICE_ROUTES: DockerRoutes = {
  'GET /services': forReaders((request) => {
    const filters = dockerFiltersOf(request, [...COMMON_FILTERS, 'mode', 'runtime']);
    const services = allServices(request).filter(
      ({ id, name, spec }) =>
        matchesFilters(filters, id, name, spec.Labels) &&
        matchesExact(modeOf(spec), filters.mode) &&
        matchesExact('container', filters.runtime),
    );
    const show = queryFlag(request, 'status') ? counted : plain;
    return cachedListReply(readSwarm(request, (state) => services.map((service) => show(state, service))));
  }),
  'GET /services/:id': forReaders((request) =>
    readSwarm(request, (state) => {
      const shown = plain(state, namedService(request));
      return {
        body: queryFlag(request, 'insertDefaults')
          ? { ...shown, Spec: withDefaults(state, shown.Spec) }
          : shown,
      };
    }),
  ),
  'DELETE /services/:id': forAdmins(async (request) => {
    const service = namedService(request);
    // `docker stack rm` removes one service after the other, in any order, and cannot confirm anything.
    const confirm = readSwarm(request, (state) => sidecarConfirmation(state, service));
    await swarmCommand(request, { command: 'removeServices', services: [service.id], confirm });
    return {};
  }),
};
