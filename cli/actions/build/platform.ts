/** Chooses the platform to build for, and asks the agent whether the hosts can run an image (rule N23). */
import type { BuildPlatforms } from '../../../protocol/base/contract/images.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { machineOf, runsNatively } from '../../../protocol/base/formats/platform.ts';
import { CommandError } from '../../base/failure.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import type { Context } from '../../connection/context.ts';
import { runDocker } from './docker.ts';

/**
 * `platform` is the platform of the image that `services` name. If the agent refuses the request, no platform
 * is ruled out, since the deploy will report the refusal.
 */
export const askFit = (
  context: Context,
  services: ServiceSpec[],
  platform?: string,
): Promise<BuildPlatforms> =>
  context.call('POST /images/fit', { body: { services, ...(platform && { platform }) } }).then(
    ({ data }) => data,
    (error) => {
      if (error instanceof CommandError) return { platforms: [], fault: null };
      throw error;
    },
  );

/** The platform that the file or the environment asks for. */
export const askedPlatform = ({ io }: Context, { flags }: ImageBuild): string | undefined =>
  flags.includes('--platform')
    ? flags[flags.lastIndexOf('--platform') + 1]
    : io.env['DOCKER_DEFAULT_PLATFORM'] || undefined;

/**
 * Returns the platform of the hosts, or undefined if this machine's own suits them: that build needs no
 * emulator.
 */
export async function otherPlatform(context: Context, services: ServiceSpec[]): Promise<string | undefined> {
  const { platforms } = await askFit(context, services);
  if (platforms.length === 0) return undefined;
  const args = ['version', '--format', '{{.Server.Os}}/{{.Server.Arch}}'];
  const own = (await runDocker(context.io, { args })).out.trim();
  return platforms.some((platform) => runsNatively(own, machineOf(platform))) ? undefined : platforms[0];
}
