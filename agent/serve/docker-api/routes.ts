/** All routes of Docker's API, each with the right that it needs. The first route that matches wins. */

import { ATTACHABLE_ROUTES } from './attachable/routes.ts';
import { passToEngine } from './engine.ts';
import { FLEET_ROUTES } from './fleet/routes.ts';
import { type DockerRoutes, forAdmins, forReaders } from './handler.ts';
import { SWARM_ROUTES } from './swarm/routes.ts';
import { SYSTEM_ROUTES } from './system.ts';

export const DOCKER_ROUTES: DockerRoutes = {
  ...ATTACHABLE_ROUTES,
  ...FLEET_ROUTES,
  ...SYSTEM_ROUTES,
  ...SWARM_ROUTES,
  'GET /images/json': forReaders(passToEngine),
  // The engine has further routes, and later versions add more.
  '* *path': forAdmins(passToEngine),
};
