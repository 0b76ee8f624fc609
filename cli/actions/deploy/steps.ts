/**
 * A deploy is load, plan, ask, build, apply and follow. `shoal deploy` and `shoal compose` share these steps.
 */

import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { tellFindings } from '../../follow/findings.ts';
import { apply } from './apply.ts';
import { showPlan } from './dry-run.ts';
import { follow } from './follow.ts';
import { ownFindings, plan } from './plan.ts';
import { replaceCompose } from './replace-compose.ts';
import { buildForDeploy, type DeployBody, type DeployOptions, prepareDeploy } from './request.ts';
import { withStoredFolder } from './stored-folder.ts';

export type { DeployOptions };

/** Deploys what `loadFiles` has read, and returns the exit code. */
export async function deployFiles(context: Context, loaded: Loaded, options: DeployOptions): Promise<number> {
  const deploy = await prepareDeploy(context, await withStoredFolder(context, loaded), options);
  await plan(deploy);
  const body = await buildForDeploy(deploy);
  if (options.replaceCompose) return replaceCompose(deploy, body);
  if (options.dryRun) return showPlan(deploy, body);
  const applied = await apply(deploy, body);
  return follow(deploy, body, applied);
}

/** Checks and builds the service of a one-off command, which the agent then deploys itself. */
export async function prepareRequest(
  context: Context,
  loaded: Loaded,
  options: DeployOptions,
): Promise<DeployBody> {
  const deploy = await prepareDeploy(context, loaded, options);
  tellFindings(context, await ownFindings(deploy), deploy.isVerbose);
  return buildForDeploy(deploy);
}
