/**
 * Presents the containers of all hosts as if one engine ran them. A request for a container goes to that
 * container's engine.
 */
import { askExactly, passToEngine } from '../engine.ts';
import { type DockerHandler, type DockerRoutes, forAdmins, forReaders } from '../handler.ts';
import { streamEvents } from './events.ts';
import { listContainers } from './list.ts';
import { type Kind, locate } from './locate.ts';
import { type Networked, withOverlays } from './networks.ts';

/** `end`: the fixed part of the path after the name */
export const toItsHost =
  (kind: Kind, end = ''): DockerHandler =>
  async (request) => {
    const { wanted = '', action } = request.params;
    const { host, name } = await locate(request, kind, wanted);
    const rest = action === undefined ? end : `${end}/${encodeURIComponent(action)}`;
    return passToEngine({
      ...request,
      engine: host.dial,
      path: `/${kind}/${encodeURIComponent(name)}${rest}`,
    });
  };

const inspect: DockerHandler = async (request) => {
  const { host, name } = await locate(request, 'containers', request.params['wanted'] ?? '');
  const path = `/containers/${encodeURIComponent(name)}/json${request.query.size > 0 ? `?${request.query}` : ''}`;
  return {
    body: withOverlays(request, await askExactly<Networked>({ ...request, engine: host.dial }, path)),
  };
};

/** The image is made on the container's host. */
const commit: DockerHandler = async (request) => {
  const { host, name } = await locate(request, 'containers', request.query.get('container') ?? '');
  request.query.set('container', name);
  return passToEngine({ ...request, engine: host.dial });
};

export const FLEET: DockerRoutes = {
  'GET /events': forReaders(streamEvents),
  'GET /containers/json': forReaders(listContainers),
  'GET /containers/*wanted/json': forReaders(inspect),
  'GET /containers/*wanted/logs': forReaders(toItsHost('containers', '/logs')),
  'GET /containers/*wanted/stats': forReaders(toItsHost('containers', '/stats')),
  'GET /containers/*wanted/attach/ws': forAdmins(toItsHost('containers', '/attach/ws')),
  'DELETE /containers/*wanted/checkpoints/:action': forAdmins(toItsHost('containers', '/checkpoints')),
  'DELETE /containers/*wanted': forAdmins(toItsHost('containers')),
  '* /containers/*wanted/:action': forAdmins(toItsHost('containers')),
  '* /exec/:wanted/:action': forAdmins(toItsHost('exec')),
  'POST /commit': forAdmins(commit),
};
