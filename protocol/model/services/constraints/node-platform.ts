import { runsOneOfPlatforms } from '../../../base/formats/platform.ts';
import type { ConstraintSubject } from './parse.ts';

export const nodeOsSubject: ConstraintSubject = {
  form: 'node.platform.os',
  matches: (subject) => subject === 'node.platform.os',
  value: (host) => host.os,
  words: (_, value) => `the operating system ${value}`,
};

/** Engines and people name the same processors differently. */
const SAME: Record<string, string> = { x86_64: 'amd64', aarch64: 'arm64' };
const usual = (arch: string): string => SAME[arch.toLowerCase()] ?? arch.toLowerCase();

export const nodeArchSubject: ConstraintSubject = {
  form: 'node.platform.arch',
  matches: (subject) => subject === 'node.platform.arch',
  value: (host, _, wanted) => (usual(host.arch) === usual(wanted) ? wanted : host.arch),
  words: (_, value) => `the CPU architecture ${value}`,
};

const IMAGE_PLATFORMS = 'image.platforms';

/**
 * Hosts derive this constraint from the platforms of a service's image. No specification stores it
 * (rule N23).
 */
export const platformConstraint = (platforms: readonly string[]): string =>
  `${IMAGE_PLATFORMS}==${platforms.join(', ')}`;

export const imagePlatformsSubject: ConstraintSubject = {
  form: null,
  matches: (subject) => subject === IMAGE_PLATFORMS,
  value: (host, _, wanted) => (runsOneOfPlatforms(wanted.split(', '), host) ? wanted : ''),
  words: (_, value) => `the CPU architecture of its image (${value})`,
};
