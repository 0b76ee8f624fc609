/** All routes of Docker's swarm mode. */
import type { DockerRoutes } from '../handler.ts';
import { FILES } from './files.ts';
import { INFO } from './info.ts';
import { LOGS } from './logs.ts';
import { MEMBERSHIP } from './membership.ts';
import { NETWORKS } from './networks.ts';
import { NODES } from './nodes.ts';
import { REGISTRY } from './registry.ts';
import { SERVICE_EDITS } from './service-edits.ts';
import { SERVICES } from './services.ts';
import { SETTINGS } from './settings.ts';
import { TASKS } from './tasks.ts';

export const SWARM: DockerRoutes = {
  ...NODES,
  ...SERVICES,
  ...SERVICE_EDITS,
  ...TASKS,
  ...LOGS,
  ...FILES,
  ...NETWORKS,
  ...MEMBERSHIP,
  ...SETTINGS,
  ...INFO,
  ...REGISTRY,
};
