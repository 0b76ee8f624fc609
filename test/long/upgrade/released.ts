// Makes the package of release 0.2 from git's history, once per machine, and runs its agent on test hosts.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { REPO } from '../../hosts/agent.ts';
import type { Bed } from '../../hosts/bed.ts';
import { must, run } from '../../hosts/run.ts';
import { type Availability, available } from '../../hosts/setup.ts';
import { type AgentLaunch, BEDS_DIR } from '../../hosts/state.ts';

const COMMIT = '3940b113';
const FOLDER = join(BEDS_DIR, '.releases', COMMIT);
/** the file that `npm pack` makes at that commit */
export const RELEASED_PACKAGE = join(FOLDER, 'shoal-0.1.0.tgz');
/** the unpacked program of that file */
const RELEASED_TREE = join(FOLDER, 'package/dist');
/** the command line of that program */
export const RELEASED_SHOAL = join(RELEASED_TREE, 'cli/shoal');

/** npm compresses as hard as it can, which takes half a minute on an idle core. */
export const PACK_MS = 900_000;

const MAKE = `set -e
  mkdir "$2/source" "$2/made"; git -C "$1" archive ${COMMIT} | tar -x -C "$2/source"; cd "$2/source"
  npm ci --omit=dev --prefer-offline; npm pack --pack-destination ../made
  cd ../made; tar -xzf *.tgz`;

/** Makes the package unless it is cached. Without real hosts or the history, it says why. Throws if npm fails. */
export async function prepareRelease(): Promise<Availability> {
  const hosts = available();
  if (!hosts.ok || existsSync(FOLDER)) return hosts;
  const found = await run(['git', '-C', REPO, 'cat-file', '-e', `${COMMIT}^{commit}`]).catch(() => null);
  if (found?.code !== 0)
    return {
      ok: false,
      why: `commit ${COMMIT} is not in this folder's git history: run git fetch --unshallow`,
    };
  mkdirSync(join(FOLDER, '..'), { recursive: true });
  const work = mkdtempSync(`${FOLDER}-`);
  try {
    await must(['sh', '-c', MAKE, 'sh', REPO, work], { env: npmEnv(), timeoutMs: PACK_MS });
    // Another test file may have made it meanwhile.
    if (!existsSync(FOLDER)) renameSync(join(work, 'made'), FOLDER);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return hosts;
}

/** The machine's variables name npm's registry and proxies. Those of an npm that runs the tests name this project. */
export const npmEnv = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value = '']) =>
      /^npm_(package|lifecycle|config_(local_)?prefix)/.test(name) ? [] : [[name, value]],
    ),
  );

/**
 * Starts the agent of release 0.2 on a host whose agent does not run. The host keeps it through power losses, until
 * `bed.startAgent` gives it today's. Call `prepareRelease` first.
 */
export const startReleasedAgent = (
  bed: Bed,
  index: number,
  launch: Partial<AgentLaunch> = {},
): Promise<void> => bed.startAgent(index, { ...launch, tree: RELEASED_TREE });
