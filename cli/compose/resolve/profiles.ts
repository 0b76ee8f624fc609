/** Leaves out services that belong to profiles, unless one of their profiles is chosen. */
import type { ProjectDraft } from '../draft.ts';

/** `*` chooses all profiles. */
export const selectProfiles = (project: ProjectDraft, chosen: readonly string[]): void => {
  const isChosen = ([, { profiles = [] }]: [string, { profiles?: string[] }]): boolean =>
    profiles.length === 0 || chosen.includes('*') || profiles.some((one) => chosen.includes(one));
  const others = [...project.services].filter((entry) => !isChosen(entry));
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
