/** The API of the images on hosts. */
import type { AutoUpdateInfo } from './auto-update.ts';
import type { ServiceSpec } from './spec.ts';

export interface ImageRoutes {
  /** Lists the images on all hosts that shoal has pulled or built, or that a service names. */
  'GET /images': { out: ImageList };
  /**
   * Lists the services that follow their tags, with the last check of the registry and what becomes of the
   * newest digest.
   */
  'GET /image-updates': { out: AutoUpdateInfo[] };
  /**
   * Removes the images that shoal has pulled or built and that nothing needs, on all hosts. Lists the removed
   * images.
   */
  'POST /images/prune': { out: ImageList };
  /**
   * Tells whether the Docker Engine of this host has the image of this name. If not, `chains` names the
   * layers that need not be sent. A deployer may ask only for names that it may send. With one of its stacks
   * in `stack`, it gets `needsUploadName` instead of a refusal. With `needsOci`, only an archive in the OCI
   * format may omit layers. With `pull`, an admin learns in `isPullDenied` whether the registry refuses this
   * host.
   */
  'GET /images/:image': {
    query: { stack?: string; pull?: 'check' };
    out: {
      isHere: boolean;
      chains?: string[];
      needsUploadName?: boolean;
      needsOci?: boolean;
      isPullDenied?: boolean;
    };
  };
  /**
   * Says that shoal has built this image under the name `tag`, so that this host removes it once nothing
   * needs it. With `from`, the host first gives that image this name too.
   */
  'POST /images/:image/built': { body: { tag: string; from?: string }; out: { image: string } };
  /**
   * Tells which platform to build the image of these services for, and whether their hosts can run an image
   * for `platform`. Changes nothing.
   */
  'POST /images/fit': { body: { services: ServiceSpec[]; platform?: string }; out: BuildPlatforms };
}

export interface BuildPlatforms {
  /** platforms that each of the services has a host for, the most common one first */
  platforms: string[];
  /** why a deploy would be refused, in one line */
  fault: string | null;
}

export interface ImageList {
  images: ImageInfo[];
  /** hosts that did not answer, with the reason */
  silent: { host: string; reason: string }[];
  /** why a host removes nothing now, or could not remove an image; one line each */
  faults: { host: string; reason: string }[];
}

export interface ImageInfo {
  host: string;
  id: string;
  /** tags first, then digests */
  names: string[];
  /** includes layers that other images share */
  bytes: number;
  /** null: shoal has neither pulled nor built the image, and never removes it */
  origin: 'pulled' | 'built' | null;
  /**
   * the first that applies. current: a service or the proxy names it; container: a container has it, also an
   * ended one; deploying: a deploy has just sent it; history: a former version names it; tagged: a user has
   * given it a name too
   */
  use: 'current' | 'container' | 'deploying' | 'history' | 'tagged' | 'unused';
  /** services with a version that names the image */
  services: string[];
}
