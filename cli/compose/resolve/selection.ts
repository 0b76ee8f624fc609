/** Chooses the services that a command names, with those that they need. */

import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import type { ProjectDraft, ServiceDraft } from '../draft.ts';
import type { Position } from '../read/position.ts';
import { type FileNote, problem, type Report } from '../report.ts';
import { type BuildSetting, buildsOf, builtImage, type ImageBuild } from './builds.ts';
import { fileName } from './files.ts';
import { sharesOf } from './shares.ts';

export interface Selection {
  /** services by their names in the file; none means all. Naming a service activates its profiles. */
  only?: readonly string[] | undefined;
  /** further mounts of the first named service, in the short form of `volumes` */
  mounts?: readonly string[] | undefined;
  /** leaves out their dependencies */
  withoutDependencies?: boolean | undefined;
  /** reads no `env_file`, config or secret, for a command that needs only the images */
  withoutFiles?: boolean | undefined;
  /** fails instead of reading a pipe, which could block or be the input of the command */
  refusesPipes?: boolean | undefined;
}

export const profilesOfNamed = ({ services }: ProjectDraft, { only = [] }: Selection): string[] =>
  only.flatMap((name) => services.get(name)?.profiles ?? []);

const neededBy = (draft: ServiceDraft): string[] => [
  ...(draft.dependsOn?.keys() ?? []),
  ...(draft.links ?? []).map(({ service }) => service),
  ...sharesOf(draft).flatMap(({ share }) => share.service ?? []),
];

/** Returns the chosen services in the order of the files. `at`: where an unknown name is reported. */
export function selectServices(
  { services, unchosen }: ProjectDraft,
  { only = [], withoutDependencies }: Selection,
  at: Position,
  report: Report,
): ProjectDraft['services'] {
  if (only.length === 0) return services;
  const known = new Set([...services.keys(), ...(unchosen?.keys() ?? [])]);
  for (const name of only.filter((one) => !known.has(one)))
    problem(report, at, 'services', `no such service: ${name}${didYouMean(name, known)}`);
  const chosen = new Set(only);
  for (const name of withoutDependencies ? [] : chosen) {
    const draft = services.get(name);
    for (const other of draft ? neededBy(draft) : []) chosen.add(other);
  }
  return new Map([...services].filter(([name]) => chosen.has(name)));
}

/** Returns the project with only these services, and with the secrets of their backups. */
export function projectSubset(
  project: ProjectDraft,
  services: ProjectDraft['services'],
  stack: string,
): ProjectDraft {
  const backups = [...services.values()].flatMap((draft) => draft.backups ?? []);
  const needed = backups.flatMap(({ password, credentials }) => [password, credentials]);
  const backupSecrets = project.backupSecrets?.filter((use) =>
    needed.includes(fileName(stack, use, project)),
  );
  return { ...project, services, backupSecrets };
}

/** A chosen service may run the image that another one builds. */
export function buildsFor(chosen: ProjectDraft['services'], setting: BuildSetting): ImageBuild[] {
  const { stack } = setting;
  const images = [...chosen].map(([name, { image }]) => familiarImageName(image ?? builtImage(stack, name)));
  return buildsOf(setting).filter(({ image }) => images.includes(image));
}

/** Names the services that are not chosen, with those of inactive profiles. */
export const otherNames = (
  { services, unchosen }: ProjectDraft,
  chosen: ProjectDraft['services'],
): string[] => [...services.keys(), ...(unchosen?.keys() ?? [])].filter((name) => !chosen.has(name));

/** Leaves out the notes about services that are not chosen. */
export function notesFor(
  project: ProjectDraft,
  chosen: ProjectDraft['services'],
  notes: FileNote[],
): FileNote[] {
  const others = otherNames(project, chosen).filter((name) => project.services.has(name));
  return notes.filter(({ key }) => !others.some((name) => key.startsWith(`services.${name}.`)));
}
