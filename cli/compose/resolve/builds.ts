/** Lists the images that have to be built for the services of the files. */
import { resolve } from 'node:path';
import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import { parseUploadName } from '../../../protocol/base/formats/upload-name.ts';
import type { FileUseDraft, PathDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import { createOptionPath } from '../keys/key.ts';
import { problem, type Report } from '../report.ts';
import { absolutePath } from './folders.ts';

/**
 * A secret whose variable is not set has neither a file nor a value. That is an error only when the image is
 * built.
 */
interface BuildSecret {
  id: string;
  file?: string;
  value?: string;
  variable?: string;
}

export interface ImageBuild {
  /** name as `docker images` shows it */
  image: string;
  /** the file names the image, so a registry may have it */
  isNamed: boolean;
  /** the file asks for a new build at each deploy */
  isAlways: boolean;
  /** folder or URL */
  context: string;
  /** path, or undefined for the usual one */
  dockerfile: string | undefined;
  /** text of the Dockerfile */
  inline: string | undefined;
  /** the flags of `docker build` that contain no path */
  flags: string[];
  /** further folders or URLs, by their names in the Dockerfile */
  contexts: Map<string, string>;
  /** the builds of `service:` contexts, by their names in the Dockerfile */
  bases: Map<string, ImageBuild>;
  /** such as `default` or `ID=PATH` */
  ssh: string[];
  secrets: BuildSecret[];
  /** the images of the project that have this same `build`, including this one */
  names: string[];
}

export interface BuildSetting {
  project: ProjectDraft;
  stack: string;
  home: string | undefined;
  report: Report;
}

export const isUrl = (text: string): boolean => /^([\w-]+:\/\/|git@|github\.com\/)/.test(text);

/** The image of a service without `image`. */
export const builtImage = (stack: string, service: string): string => `${stack}-${service}`.toLowerCase();

const LETTERS = 12;

/**
 * Returns a tag that contains the image's id. The plain tag would name another image after the next build.
 */
export const exactName = (image: string, id: string): string => {
  const letters = id.replace(/^sha256:/, '').slice(0, LETTERS);
  const at = image.lastIndexOf(':');
  const [name, tag] =
    at > image.lastIndexOf('/') ? [image.slice(0, at), image.slice(at + 1)] : [image, 'latest'];
  return tag === 'latest' ? `${name}:${letters}` : `${name}:${tag}-${letters}`;
};

/** `built`: the value of `x-shoal.built`, which is an id or the name of a deployer's upload. */
export function nameOnHosts(image: string, built: string | undefined): string {
  if (built === undefined) return image;
  return parseUploadName(built) ? built : exactName(image, built);
}

/** The platform of the service, unless its `build` names one. */
const platformFlags = ({ options, build }: ServiceDraft): string[] => {
  const platform = options?.get(createOptionPath('platform'));
  return typeof platform === 'string' && !build?.flags.has('platforms') ? ['--platform', platform] : [];
};

function pathOf({ text, folder, at }: PathDraft, key: string, { home, report }: BuildSetting): string {
  const path = isUrl(text) ? text : absolutePath(folder, text, home);
  if (path === undefined) problem(report, at, key, `write ${text} as an absolute path`);
  return path ?? text;
}

function secretOf(
  { source, target: id = source, at }: FileUseDraft,
  key: string,
  setting: BuildSetting,
): BuildSecret {
  const declared = setting.project.secrets?.get(source);
  if (!declared || declared.external) {
    problem(
      setting.report,
      at,
      key,
      `define '${source}' with file or environment under the top-level secrets key`,
    );
    return { id };
  }
  const { file, folder, content, environment: variable, lookup } = declared;
  if (file !== undefined) return { id, file: pathOf({ text: file, folder, at }, key, setting) };
  return { id, variable, value: variable === undefined ? content : lookup(variable) };
}

/** Returns a text that is equal for equal builds, wherever the files define them. */
function recipeOf(draft: ServiceDraft): string {
  const build = { ...draft.build, context: draft.build?.context ?? '.' };
  const parts = [Object.entries({ ...build, at: null }).sort(), platformFlags(draft)];
  return JSON.stringify(parts, (key, value) => {
    if (key === 'at') return undefined;
    return value instanceof Map ? [...value] : value;
  });
}

/**
 * Lists the images that have the same `build`. Services that are not chosen count too, since these names go
 * into a label, and so into the image's id.
 */
function namesOf(draft: ServiceDraft, { project, stack }: BuildSetting): string[] {
  const recipe = recipeOf(draft);
  const all = [...project.services, ...(project.unchosenDrafts ?? [])];
  const same = all.filter(([, other]) => other.build && recipeOf(other) === recipe);
  const names = same.map(([name, { image }]) => familiarImageName(image ?? builtImage(stack, name)));
  return [...new Set(names)].sort();
}

/**
 * `known` has the builds by service. One that is still being resolved is undefined there, which ends a cycle.
 */
function buildOf(
  name: string,
  setting: BuildSetting,
  known: Map<string, ImageBuild | undefined>,
): ImageBuild | undefined {
  const { project, stack, report } = setting;
  const draft = project.services.get(name) ?? project.unchosenDrafts?.get(name);
  if (!draft?.build || known.has(name)) return known.get(name);
  known.set(name, undefined);
  const {
    at,
    folder,
    context: text = '.',
    dockerfile,
    inline,
    flags,
    contexts = [],
    ssh = [],
    secrets = [],
  } = draft.build;
  const key = `services.${name}.build`;
  const context = pathOf({ text, folder, at }, key, setting);
  const build: ImageBuild = {
    image: familiarImageName(draft.image ?? builtImage(stack, name)),
    isNamed: draft.image !== undefined,
    isAlways: draft.pullPolicy === 'build',
    context,
    dockerfile: dockerfile === undefined || isUrl(context) ? dockerfile : resolve(context, dockerfile),
    inline,
    flags: [...platformFlags(draft), ...[...flags.values()].flat()],
    contexts: new Map(),
    bases: new Map(),
    ssh: [...ssh].map(([id, path]) => (path.text ? `${id}=${pathOf(path, `${key}.ssh`, setting)}` : id)),
    secrets: secrets.map((use) => secretOf(use, `${key}.secrets`, setting)),
    names: namesOf(draft, setting),
  };
  for (const [alias, source] of contexts) {
    const place = `${key}.additional_contexts.${alias}`;
    const [, service] = /^service:(.*)/.exec(source.text) ?? [];
    const base = service && buildOf(service, setting, known);
    if (base) build.bases.set(alias, base);
    else if (service === undefined && source.text) build.contexts.set(alias, pathOf(source, place, setting));
    else
      problem(
        report,
        source.at,
        place,
        `expected a folder, a URL, or service:NAME of a service with a build that does not need ${name}`,
      );
  }
  known.set(name, build);
  return build;
}

/** Lists the builds. Services that name the same image share the build of the first such service. */
export const buildsOf = (setting: BuildSetting): ImageBuild[] => {
  const known = new Map<string, ImageBuild | undefined>();
  const builds = [...setting.project.services.keys()].flatMap((name) => buildOf(name, setting, known) ?? []);
  return builds.filter(({ image }, at) => builds.findIndex((other) => other.image === image) === at);
};
