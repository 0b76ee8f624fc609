/** The containers of a Compose project, and the order in which they start and stop (rule D17). */

export interface ComposeContainer {
  id: string;
  name: string;
  /** name of its service in the compose file */
  service: string;
  /** number of the replica */
  number: number;
  /** started by `docker compose run` */
  isOneOff: boolean;
  /** also true while it is paused, or waits for its restart */
  isRunning: boolean;
  imageId: string;
  hostname?: string | undefined;
  policy: { Name: string; MaximumRetryCount: number };
  /** null: the engine's default */
  stopSeconds: number | null;
  /** the project's folder, if Compose has recorded it */
  folder?: string | undefined;
  /** services of the project that it depends on */
  needs: string[];
  /** volumes and bind mounts that it writes; `source` is a volume's name or a path of the host */
  data: { source: string; target: string }[];
}

/** An anonymous volume of a container, and the replica that takes it over. */
export interface AdoptedAnonymousVolume {
  service: string;
  replica: number;
  path: string;
  volume: string;
  /** the file lists the path; else the image must declare it */
  isInFile: boolean;
}

/** Docker names a volume by 64 hex digits if nobody else has named it. */
export const isAnonymousVolumeName = (source: string): boolean => /^[0-9a-f]{64}$/.test(source);

/**
 * Groups containers so that each group depends only on earlier ones. Containers in a dependency cycle make up
 * the last group.
 */
function startOrder(containers: readonly ComposeContainer[]): ComposeContainer[][] {
  if (containers.length === 0) return [];
  const free = containers.filter(({ needs }) => !containers.some(({ service }) => needs.includes(service)));
  if (free.length === 0) return [[...containers]];
  return [free, ...startOrder(containers.filter((container) => !free.includes(container)))];
}

/**
 * Returns the running containers in the order of their start. Ended containers still count for the order: an
 * app may depend on a finished migration, which depends on a database.
 */
export const runningInStartOrder = (containers: readonly ComposeContainer[]): ComposeContainer[][] =>
  startOrder(containers)
    .map((group) => group.filter(({ isRunning }) => isRunning))
    .filter((group) => group.length > 0);

export const containerNamesText = (containers: readonly ComposeContainer[]): string =>
  containers.map(({ name }) => name).join(', ');
