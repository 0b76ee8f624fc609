// Chooses the Docker that a test runs, on test hosts and as a private dockerd alike.
import { NEWER_USR } from './newer-docker.ts';
import { DOCKER, type Docker } from './state.ts';

/** Returns the Docker that SHOAL_TEST_DOCKER names. The default is the one that a new installation has. */
export function defaultDocker(): Docker {
  const chosen = DOCKER.safeParse(process.env.SHOAL_TEST_DOCKER || 'containerd');
  if (!chosen.success) throw new Error(`SHOAL_TEST_DOCKER must be one of ${DOCKER.options.join(', ')}`);
  return chosen.data;
}

/** The flags of dockerd that select the image store. */
export const STORE_FLAGS: Record<Docker, string[]> = {
  containerd: ['--feature', 'containerd-snapshotter=true'],
  classic: ['--feature', 'containerd-snapshotter=false'],
  old: [],
};

/** Returns the shell command that puts this Docker into /usr. Run it only in a private mount namespace. */
export function mountCommand(docker: Docker): string {
  return docker === 'old' ? 'true' : `mount -t overlay -o lowerdir=${NEWER_USR}:/usr overlay /usr`;
}
