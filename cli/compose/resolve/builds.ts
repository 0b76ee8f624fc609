/** Lists the images that have to be built for the services of the files. */
import { resolve } from 'node:path';
import { familiarImage } from '../../../protocol/base/formats/image-name.ts';
import type { ProjectDraft, ServiceDraft } from '../draft.ts';
import { inCreate } from '../keys/key.ts';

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
  flags: string[];
}

const isUrl = (text: string): boolean => /^(\w+:\/\/|git@|github\.com\/)/.test(text);

/** The image of a service without `image`. */
export const builtImage = (stack: string, service: string): string => `${stack}-${service}`.toLowerCase();

const LETTERS = 12;

/** Returns a tag that contains the image's id. The plain tag would name another image after the next build. */
export const exactName = (image: string, id: string): string => {
  const letters = id.replace(/^sha256:/, '').slice(0, LETTERS);
  const at = image.lastIndexOf(':');
  const [name, tag] =
    at > image.lastIndexOf('/') ? [image.slice(0, at), image.slice(at + 1)] : [image, 'latest'];
  return tag === 'latest' ? `${name}:${letters}` : `${name}:${tag}-${letters}`;
};

/** The platform of the service, unless its `build` names one. */
const platformFlags = ({ options, build }: ServiceDraft): string[] => {
  const platform = options?.get(inCreate('platform'));
  return typeof platform === 'string' && !build?.flags.has('platforms') ? ['--platform', platform] : [];
};

const buildOf = (stack: string, name: string, draft: ServiceDraft): ImageBuild | undefined => {
  const { image, build, pullPolicy } = draft;
  if (!build) return undefined;
  const { folder, context: written = '.', dockerfile, inline, flags } = build;
  const isLocal = !isUrl(written);
  const context = isLocal ? resolve(folder, written) : written;
  return {
    image: familiarImage(image ?? builtImage(stack, name)),
    isNamed: image !== undefined,
    isAlways: pullPolicy === 'build',
    context,
    dockerfile: dockerfile === undefined || !isLocal ? dockerfile : resolve(context, dockerfile),
    inline,
    flags: [...platformFlags(draft), ...[...flags.values()].flat()],
  };
};

/** Lists the builds. Services that name the same image share the build of the first such service. */
export const buildsOf = ({ services }: ProjectDraft, stack: string): ImageBuild[] => {
  const builds = [...services].flatMap(([name, draft]) => buildOf(stack, name, draft) ?? []);
  return builds.filter(({ image }, at) => builds.findIndex((other) => other.image === image) === at);
};
