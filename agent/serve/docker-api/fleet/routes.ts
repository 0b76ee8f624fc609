/**
 * Presents the containers of all hosts as if one engine ran them. A request for a container goes to that
 * container's engine.
 */
import { askEngineLossless, passToEngine } from '../engine.ts';
import { type DockerHandler, type DockerRoutes, forAdmins, forReaders } from '../handler.ts';
import { streamDockerEvents } from './events.ts';
import { listContainers } from './list.ts';
import { type EngineObjectKind, locateEngineObject } from './locate.ts';
import { type NetworkedContainer, withOverlayNetworks } from './networks.ts';

/** `end`: the fixed part of the path after the name */
export const proxyToOwningEngine =
  (kind: EngineObjectKind, end = ''): DockerHandler =>
  async (request) => {
    const { wanted = '', action } = request.params;
    const { host, name } = await locateEngineObject(request, kind, wanted);
    const rest = action === undefined ? end : `${end}/${encodeURIComponent(action)}`;
    return passToEngine({
      ...request,
      engine: host.dial,
      path: `/${kind}/${encodeURIComponent(name)}${rest}`,
    });
  };

const inspect: DockerHandler = async (request) => {
  const { host, name } = await locateEngineObject(request, 'containers', request.params['wanted'] ?? '');
  const path = `/containers/${encodeURIComponent(name)}/json${request.query.size > 0 ? `?${request.query}` : ''}`;
  return {
    body: withOverlayNetworks(
      request,
      await askEngineLossless<NetworkedContainer>({ ...request, engine: host.dial }, path),
    ),
  };
};

/** The image is made on the container's host. */
const commit: DockerHandler = async (request) => {
  const { host, name } = await locateEngineObject(
    request,
    'containers',
    request.query.get('container') ?? '',
  );
  request.query.set('container', name);
  return passToEngine({ ...request, engine: host.dial });
};

export const FLEET_ROUTES: DockerRoutes = {
  'GET /events': forReaders(streamDockerEvents),
  'GET /containers/json': forReaders(listContainers),
  'GET /containers/*wanted/json': forReaders(inspect),
  'GET /containers/*wanted/logs': forReaders(proxyToOwningEngine('containers', '/logs')),
  'GET /containers/*wanted/stats': forReaders(proxyToOwningEngine('containers', '/stats')),
  'GET /containers/*wanted/attach/ws': forAdmins(proxyToOwningEngine('containers', '/attach/ws')),
  'DELETE /containers/*wanted/checkpoints/:action': forAdmins(
    proxyToOwningEngine('containers', '/checkpoints'),
  ),
  'DELETE /containers/*wanted': forAdmins(proxyToOwningEngine('containers')),
  '* /containers/*wanted/:action': forAdmins(proxyToOwningEngine('containers')),
  '* /exec/:wanted/:action': forAdmins(proxyToOwningEngine('exec')),
  'POST /commit': forAdmins(commit),
};
