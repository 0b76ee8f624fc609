/** The routes that the agent answers itself. All others pass to the engine. */
import type { DockerRoutes } from './handler.ts';
import { SYSTEM } from './system.ts';

export const ROUTES: DockerRoutes = {
  ...SYSTEM,
};
