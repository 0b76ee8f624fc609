/**
 * Notes that a change to another image's files can restart a service with data, since a checksum covers the
 * whole build context.
 */

import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import type { ImageBuild } from '../../compose/resolve/builds.ts';
import { type AnyFinding, notesOf } from '../../follow/findings.ts';
import type { Deploy } from './request.ts';

/** Builds with the same Dockerfile count as one application, whose services are meant to change together. */
const sharesOnlyContext = (a: ImageBuild, b: ImageBuild): boolean =>
  a.context === b.context && (a.dockerfile !== b.dockerfile || a.inline !== b.inline);

export function sharedContextNotes(
  { loaded, options }: Deploy,
  results: readonly DeployResult[],
): AnyFinding[] {
  if (options.build !== undefined) return [];
  const texts = results.flatMap(({ service, effect, changeList = [] }) => {
    if (effect?.kind !== 'restart' || !changeList.some(({ kind }) => kind === 'image')) return [];
    const spec = loaded.services.find(({ Name }) => Name === service);
    const name = spec && familiarImageName(spec.TaskTemplate.ContainerSpec.Image);
    const own = loaded.builds.find(({ image, isAlways }) => image === name && !isAlways);
    const other = own && loaded.builds.find((one) => sharesOnlyContext(own, one));
    if (!other) return [];
    return `${service} has data and shares its build context with ${other.image}, so a change to any file there can restart it: give it a folder of its own as its context`;
  });
  return notesOf('shared-context', texts);
}
