/**
 * Starts the missing or stopped dependencies for `shoal compose run`. Those that exist keep their version,
 * whatever the file says now.
 */

import { defaultsOf } from '../../actions/defaults.ts';
import { type DeployOptions, deployFiles } from '../../actions/deploy/steps.ts';
import { EXIT } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { followAll } from '../../follow/wait/changes.ts';
import type { Project } from './project.ts';
import { hasContainers } from './tasks.ts';

export interface Idle {
  /** the part of the files with the dependencies that the stack lacks */
  missing: Loaded | null;
  /** full names */
  stopped: string[];
}

/**
 * Finds the direct and indirect dependencies of a service that have to be started. Returns null if there are
 * none.
 */
export async function findIdle(context: Context, project: Project, name: string): Promise<Idle | null> {
  const { stack, services, named } = await project.load({ only: [name] });
  const needed = services.map(({ Name }) => Name).filter((one) => !named.includes(one));
  const { data } = await context.call('GET /services', {});
  const held = data.filter((one) => one.stack === stack && needed.includes(one.name) && hasContainers(one));
  const stopped = held.filter((one) => one.stopped).map((one) => one.name);
  const lacking = needed.filter((one) => held.every((other) => other.name !== one));
  if (lacking.length === 0) return stopped.length > 0 ? { missing: null, stopped } : null;
  const only = lacking.map((one) => one.slice(stack.length + 1));
  return { missing: await project.load({ only, withoutDependencies: true }), stopped };
}

/** Starts the dependencies, waits until they run, and returns the exit code. */
export async function startIdle(
  given: Context,
  { missing, stopped }: Idle,
  options: DeployOptions,
): Promise<number> {
  // Standard output belongs to the command, whose output may go into a file.
  const context = { ...given, json: false, say: given.tell, style: given.tellStyle };
  // Start both the stopped and the missing services before waiting for either, since they may depend on each
  // other.
  const started = stopped.length > 0 ? await context.call('POST /start', { body: { names: stopped } }) : null;
  const { mountsFolders } = defaultsOf('compose', 'deploy');
  const code = missing
    ? await deployFiles(context, missing, { ...options, mountsFolders, skipsDomains: true })
    : EXIT.done;
  return code === EXIT.done && started ? followAll(context, started.data, {}, started) : code;
}
