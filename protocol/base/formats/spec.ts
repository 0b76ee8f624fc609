/** The labels and names that Docker gives a meaning in a ServiceSpec. */

export const STACK_LABEL = 'com.docker.stack.namespace';
/** label with the image as written in the compose file, as `docker stack deploy` sets it */
export const IMAGE_LABEL = 'com.docker.stack.image';

/**
 * Splits the path of a key into its names. Options that Docker's specification has no key for are labels,
 * such as `ContainerSpec.Labels.shoal.pid`; there `shoal.pid` is one name.
 */
export const splitKeyPath = (path: string): string[] => path.split(/(?<!\.shoal)\./);

/** Docker's names for volumes, with room for the number of a replica. */
export const VOLUME_NAME_PATTERN = /^[a-zA-Z0-9][\w.-]{0,99}$/;

/** An update lists its slots in one row, and a row fits this many (config.ts: maxBodyBytes). */
export const MAX_REPLICAS = 2_000;
