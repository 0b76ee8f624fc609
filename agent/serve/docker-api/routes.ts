/** All routes of Docker's API, each with the right that it needs. The first route that matches wins. */

import { ATTACHABLE } from './attachable/routes.ts';
import { passToEngine } from './engine.ts';
import { FLEET } from './fleet/routes.ts';
import { type DockerRoutes, forAdmins, forReaders } from './handler.ts';
import { SWARM } from './swarm/routes.ts';
import { SYSTEM } from './system.ts';

export const ROUTES: DockerRoutes = {
  ...ATTACHABLE,
  ...FLEET,
  ...SYSTEM,
  ...SWARM,
  'GET /images/json': forReaders(passToEngine),
  // The engine has further routes, and later versions add more.
  '* *path': forAdmins(passToEngine),
};
