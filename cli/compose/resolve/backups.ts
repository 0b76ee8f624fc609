/** Gives each service the label for the backups of its stack and its volumes. */
import { calendar } from '../../../agent/base/system/calendar.ts';
import { type BackupSettings, KEEP_RULES } from '../../../protocol/base/contract/backups.ts';
import { repositoryKind } from '../../../protocol/base/formats/backups.ts';
import { cleanPath } from '../../../protocol/base/formats/folder.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { volumeName } from '../convert/mounts.ts';
import type { BackupDraft, FileUseDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import { problem, type Report } from '../report.ts';
import { fileName } from './files.ts';

type Refuse = (key: string, message: string) => void;

const mountsOf = ({ volumes = [] }: ServiceDraft) =>
  volumes.filter(
    ({ type, source, readOnly }) => source !== '' && (type === 'volume' || (type === 'bind' && !readOnly)),
  );

/** Returns the commands by service. A single command needs no service if only one writes the volumes. */
function commandsOf(
  draft: BackupDraft,
  key: 'before' | 'after',
  writers: string[],
  refuse: Refuse,
): Map<string, string> {
  const given = draft[key] ?? new Map<string, string>();
  const [only = 'db'] = writers;
  if (typeof given === 'string' && writers.length === 1) return new Map([[only, given]]);
  if (typeof given === 'string') {
    refuse(
      key,
      writers.length === 0
        ? 'this backup covers no volume that a service writes to: remove the backup'
        : `specify the service that runs it, as in ${key}: {${only}: COMMAND}`,
    );
    return new Map();
  }
  for (const name of given.keys())
    if (!writers.includes(name))
      refuse(
        key,
        `'${name}' does not write to any volume that this backup covers${writers.length > 0 ? `: use ${writers.join(' or ')}` : ''}`,
      );
  return given;
}

/** Returns the settings that all services of a backup share, and adds its secrets to `uses`. */
function sharedOf(
  stack: string,
  project: ProjectDraft,
  draft: BackupDraft,
  uses: FileUseDraft[],
  refuse: Refuse,
): BackupSettings {
  const { at, to = '', schedule = '', timezone, keep, image } = draft;
  const secret = (key: 'password' | 'credentials'): string | undefined => {
    const source = draft[key];
    if (source === undefined) return undefined;
    // The value is not repeated, since it may be the password itself.
    if (project.secrets?.has(source)) uses.push({ at, kind: 'secret', source });
    else refuse(key, 'expected the name of a secret that is defined under the top-level secrets key');
    return fileName(stack, { at, kind: 'secret', source }, project);
  };
  const faults = {
    schedule: schedule && calendar.fault(schedule, 'UTC'),
    timezone: timezone && calendar.fault('@daily', timezone),
  };
  for (const [key, fault] of Object.entries(faults)) if (fault) refuse(key, fault);
  if (repositoryKind(to) !== 'folder' && draft.credentials === undefined)
    refuse('credentials', 'S3 and SFTP need credentials: set this key to the name of a secret');
  const rules = keep && Object.fromEntries(KEEP_RULES.map((rule) => [rule, keep[rule]]));
  return {
    to,
    schedule,
    timezone,
    keep: rules,
    password: secret('password') ?? '',
    credentials: secret('credentials'),
    image,
    beforeRelease: draft.beforeRelease || undefined,
  };
}

/** Reads `SERVICE:PATH` with the service's short or full name, and returns it with the full one. */
function anonymousVolumeName(
  stack: string,
  { services, unchosen }: ProjectDraft,
  text: string,
): string | undefined {
  const [, given, path = ''] = /^([^:/]+):(\/.*)$/.exec(text) ?? [];
  const names = [...services.keys(), ...(unchosen?.keys() ?? [])];
  const service = names.find((name) => name === given) ?? names.find((name) => `${stack}_${name}` === given);
  return service && `${stack}_${service}:${cleanPath(path)}`;
}

/** Returns the uses of secrets. `volume`: its key in the file; undefined for the backup of the stack. */
function resolveOne(
  stack: string,
  project: ProjectDraft,
  volume: string | undefined,
  draft: BackupDraft,
  report: Report,
): FileUseDraft[] {
  const refuse: Refuse = (key, message) => problem(report, draft.at, `${draft.key}.${key}`, message);
  const { exclude } = draft;
  const services = [...project.services];
  const nameOf = (source: string): string =>
    source.startsWith('/') ? source : volumeName(stack, source, project.volumes);
  const held = (service: ServiceDraft) =>
    mountsOf(service).filter(({ source }) => (volume ?? source) === source && !exclude?.includes(source));
  const members = volume === undefined ? services : services.filter(([, one]) => held(one).length > 0);
  if (members.length === 0) {
    if (!project.unchosen?.size)
      problem(report, draft.at, draft.key, 'no service mounts this volume: remove backup');
    return [];
  }
  if (exclude && volume !== undefined) refuse('exclude', 'only applies to the backup of a stack: remove it');
  if (draft.beforeRelease && volume !== undefined)
    refuse('before_release', 'only applies to the backup of a stack: move it there');
  for (const name of exclude ?? [])
    if (
      !project.volumes?.has(name) &&
      !anonymousVolumeName(stack, project, name) &&
      !services.some(([, one]) => mountsOf(one).some(({ source }) => source === name))
    )
      refuse(
        'exclude',
        `'${name}' is neither a volume in this file, nor the absolute path of a writable bind mount, nor SERVICE:PATH for an anonymous volume`,
      );
  const uses: FileUseDraft[] = [];
  const shared = sharedOf(stack, project, draft, uses, refuse);
  const writers = members
    .filter(([, one]) => held(one).some(({ readOnly }) => !readOnly))
    .map(([name]) => name);
  const [before, after] = [
    commandsOf(draft, 'before', writers, refuse),
    commandsOf(draft, 'after', writers, refuse),
  ];
  for (const [name, service] of members) {
    const settings: BackupSettings = {
      volume: volume && nameOf(volume),
      ...shared,
      exclude: exclude?.map((one) => anonymousVolumeName(stack, project, one) ?? nameOf(one)),
      before: before.get(name),
      after: after.get(name),
    };
    service.backups = [...(service.backups ?? []), settings];
  }
  return uses;
}

const MAX_CHARACTERS = 4_096;

export function resolveBackups(project: ProjectDraft, stack: string, report: Report): void {
  const ofVolumes = [...(project.volumes ?? [])].sort(([a], [b]) => (a < b ? -1 : 1));
  project.backupSecrets = [[undefined, project] as const, ...ofVolumes].flatMap(([volume, { backup }]) =>
    backup ? resolveOne(stack, project, volume, backup, report) : [],
  );
  for (const [name, service] of project.services) {
    if (!service.backups) continue;
    const label = JSON.stringify(service.backups);
    if (label.length > MAX_CHARACTERS)
      problem(
        report,
        service.at,
        `services.${name}`,
        `its backup settings are longer than ${MAX_CHARACTERS} characters: move before and after into scripts`,
      );
    service.deploy = { ...service.deploy, labels: new Map(service.deploy?.labels).set(BACKUP_LABEL, label) };
  }
}
