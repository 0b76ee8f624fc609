/** Leaves out services that belong to profiles, unless one of their profiles is chosen. */
import type { ProjectDraft } from '../draft.ts';

/** `own`: the profiles of a service. `*` chooses all profiles. */
export const isActive = (own: readonly string[], chosen: readonly string[]): boolean =>
  own.length === 0 || chosen.includes('*') || own.some((one) => chosen.includes(one));

export const selectProfiles = (project: ProjectDraft, chosen: readonly string[]): void => {
  const others = [...project.services].filter(([, { profiles = [] }]) => !isActive(profiles, chosen));
  for (const [name] of others) project.services.delete(name);
  project.unchosenDrafts = new Map(others);
  project.unchosen = new Map(others.map(([name, { profiles = [] }]) => [name, profiles]));
};

/** Explains in one line why a service that another service names is not deployed. */
export const missingService = ({ unchosen }: ProjectDraft, name: string): string => {
  const [profile] = unchosen?.get(name) ?? [];
  return profile === undefined
    ? `there is no service '${name}' in the file`
    : `${name} belongs to a profile: add --profile ${profile}`;
};
