/**
 * The note of a deploy about an anonymous volume. The agent gives it if its host has the image, and the
 * command otherwise.
 */

const fact = (service: string, path: string): string =>
  `${service} keeps ${path} in an anonymous volume, which stays behind if the task moves to another host`;

const keyOf = (service: string, path: string): string =>
  `${service.replace(/^[^_]*_/, '')}-${path.split('/').at(-1)}`.replace(/[^\w.-]/g, '-');

export function anonymousVolumeNote(service: string, path: string): string {
  const key = keyOf(service, path);
  return `${fact(service, path)}. For a new, empty named volume, add \`${key}:${path}\` to the service's volumes, and \`${key}:\` to the top-level volumes`;
}

/**
 * The note for an anonymous volume that the image fills. A database whose image brings seed data looks like a
 * folder of code, so only the operator can tell which it is.
 */
export const prefilledVolumeNote = (service: string, path: string): string =>
  `${service}: each update deletes what tasks have written in ${path}, since the image has files there. If that is data, mount a named volume at this path`;

/** Like `anonymousVolumeNote`, for Docker's clients, which may have no compose file. */
export const anonymousMountNote = (service: string, path: string): string =>
  `${fact(service, path)}. For a new, empty named volume mount \`source=${keyOf(service, path)},target=${path}\``;

/** The agent's host may lack the image, so the note must also be true of an older Redis. */
export const dataWithoutVolumeNote = (service: string): string =>
  `${service} saves its data to disk, but has no mount for it. Redis 8 and Valkey declare no volume, so they start empty after a crash or an update: mount a named volume at the data folder, which is /data by default`;
