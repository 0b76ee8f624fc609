/** All routes of Docker's swarm mode. */
import type { DockerRoutes } from '../handler.ts';
import { CONFIG_AND_SECRET_ROUTES } from './files.ts';
import { INFO_ROUTES } from './info.ts';
import { SERVICE_LOG_ROUTES } from './logs.ts';
import { MEMBERSHIP_ROUTES } from './membership.ts';
import { NETWORK_ROUTES } from './networks.ts';
import { NODE_ROUTES } from './nodes.ts';
import { REGISTRY_ROUTES } from './registry.ts';
import { SERVICE_EDIT_ROUTES } from './service-edits.ts';
import { SERVICE_ROUTES } from './services.ts';
import { SWARM_SETTINGS_ROUTES } from './settings.ts';
import { TASK_ROUTES } from './tasks.ts';

export const SWARM_ROUTES: DockerRoutes = {
  ...NODE_ROUTES,
  ...SERVICE_ROUTES,
  ...SERVICE_EDIT_ROUTES,
  ...TASK_ROUTES,
  ...SERVICE_LOG_ROUTES,
  ...CONFIG_AND_SECRET_ROUTES,
  ...NETWORK_ROUTES,
  ...MEMBERSHIP_ROUTES,
  ...SWARM_SETTINGS_ROUTES,
  ...INFO_ROUTES,
  ...REGISTRY_ROUTES,
};
