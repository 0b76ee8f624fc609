/** The routes that the agent answers itself. All other requests pass to the engine. */

import { ATTACHABLE } from './attachable/routes.ts';
import { FLEET } from './fleet/routes.ts';
import type { DockerRoutes } from './handler.ts';
import { SWARM } from './swarm/routes.ts';
import { SYSTEM } from './system.ts';

export const ROUTES: DockerRoutes = {
  ...ATTACHABLE,
  ...FLEET,
  ...SYSTEM,
  ...SWARM,
};
