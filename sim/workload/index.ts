/** Lists everything that operators do. To add an operation, write its file and add a line here. */

import type { Action } from '../run/event.ts';
import { autoscale } from './autoscale.ts';
import { availability } from './availability.ts';
import { deploy } from './deploy.ts';
import { deployData } from './deploy-data.ts';
import { deployGlobal } from './deploy-global.ts';
import { deployHeavy } from './deploy-heavy.ts';
import { deployNeeds } from './deploy-needs.ts';
import { deployOrder } from './deploy-order.ts';
import { deployPorts } from './deploy-ports.ts';
import { deployRelease } from './deploy-release.ts';
import { deployStack } from './deploy-stack.ts';
import { deployStore } from './deploy-store.ts';
import { deployTwins } from './deploy-twins.ts';
import { join } from './join.ts';
import { label } from './label.ts';
import { leave } from './leave.ts';
import { moveVolume } from './move-volume.ts';
import { notify } from './notify.ts';
import { redeploy } from './redeploy.ts';
import { remove } from './remove.ts';
import { removeHost, revokeHost } from './remove-host.ts';
import { removeStack } from './remove-stack.ts';
import { rollback } from './rollback.ts';
import { scale } from './scale.ts';
import { deployJob, runJob } from './schedule.ts';
import { secret } from './secret.ts';
import { deployStandby, losePrimary } from './standbys.ts';

/**
 * Everyday work on databases. A run has all of these operations or none, since each needs the others'
 * services.
 */
export const ON_STORES: Record<string, Action> = {
  'deploy-store': deployStore,
  'deploy-twins': deployTwins,
  'move-volume': moveVolume,
  redeploy,
  secret,
};

export const ON_STANDBYS: Record<string, Action> = {
  'deploy-standby': deployStandby,
  'lose-owner': losePrimary,
};

export const ON_JOBS: Record<string, Action> = { 'deploy-job': deployJob, 'run-job': runJob };

export const OPERATIONS: Record<string, Action> = {
  availability,
  deploy,
  'deploy-data': deployData,
  'deploy-global': deployGlobal,
  'deploy-stack': deployStack,
  join,
  label,
  leave,
  remove,
  'remove-host': removeHost,
  'remove-stack': removeStack,
  scale,
  'deploy-heavy': deployHeavy,
  'deploy-ports': deployPorts,
  'deploy-order': deployOrder,
  'deploy-needs': deployNeeds,
  'deploy-release': deployRelease,
  rollback,
  'revoke-host': revokeHost,
  notify,
  autoscale,
  ...ON_STORES,
  ...ON_JOBS,
  ...ON_STANDBYS,
};
