// Checks and installs what a machine needs for beds of real hosts.
import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync } from 'node:fs';
import { install, missingPackages } from '../packages.ts';
import { type Installed, OF_HOSTS } from '../programs.ts';
import { fetchNewerDocker, NEWER_USR } from './newer-docker.ts';
import { messageOf } from './run.ts';

export type Availability = { ok: true } | { ok: false; why: string };

/**
 * Tells whether beds can be raised on this machine now, and changes nothing. `SHOAL_TEST_HOSTS=0` switches
 * them off.
 */
export function available(programs = OF_HOSTS): Availability {
  const why = obstacle();
  if (why !== undefined) return { ok: false, why };
  const packages = missingPackages(programs);
  if (!existsSync(NEWER_USR)) packages.push('a current Docker');
  if (packages.length === 0) return { ok: true };
  return { ok: false, why: `${packages.join(', ')} not installed: run npm run hosts -- setup` };
}

/**
 * Installs what is missing for real hosts, and the programs in `more`. Returns the result of `available`
 * afterwards.
 */
export const setUp = (say: (line: string) => void, more: readonly Installed[] = []): Promise<Availability> =>
  setUpOnly(say, [...OF_HOSTS, ...more]);

/**
 * Like `setUp`, for hosts that need fewer programs. Only root on Debian and its relatives can install any.
 */
export async function setUpOnly(
  say: (line: string) => void,
  programs: readonly Installed[],
): Promise<Availability> {
  const why = obstacle() ?? (await install(say, programs)) ?? (await fetchDocker(say));
  return why === undefined ? available(programs) : { ok: false, why };
}

/** Fetches the Docker of the test hosts unless it is there, and returns the reason if that fails. */
async function fetchDocker(say: (line: string) => void): Promise<string | undefined> {
  if (existsSync(NEWER_USR)) return undefined;
  say("fetching Debian's newest Docker for test hosts");
  try {
    await fetchNewerDocker();
    return undefined;
  } catch (error) {
    return `no current Docker can be fetched: ${messageOf(error)}`;
  }
}

function obstacle(): string | undefined {
  if (process.env.SHOAL_TEST_HOSTS === '0') return 'SHOAL_TEST_HOSTS=0 is set';
  if (process.platform !== 'linux') return 'real hosts need Linux';
  if (process.getuid?.() !== 0) return 'real hosts need root';
  const namespaces = spawnSync('unshare', ['--mount', '--uts', '--net', '--pid', 'true']);
  if (namespaces.status !== 0) return 'namespaces cannot be made here (unshare fails)';
  try {
    accessSync('/sys/fs/cgroup', constants.W_OK);
  } catch {
    return '/sys/fs/cgroup cannot be written to';
  }
  return undefined;
}
