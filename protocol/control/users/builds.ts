/** Tells which images a deployer may upload, and which builds it may give to a service (rule A12). */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec, TaskTemplate } from '../../base/contract/spec.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../base/formats/labels.ts';
import { mayNameUploadedImage, parseUploadName, uploadedImageName } from '../../base/formats/upload-name.ts';
import type { DeployCommand } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { stackServices } from '../../model/services/find.ts';
import { currentAndNextSpecs } from '../../model/services/parts.ts';
import { formerReleases } from '../../model/services/releases/list.ts';
import { specsChangedBy } from '../../model/volumes/search.ts';
import { refuseStackAccess, userRefusal, whyAdminOnly } from './host-access.ts';

export function refuseImageUpload(user: User, image: string): Failure | null {
  const upload = parseUploadName(image);
  if (!upload) {
    const advice = 'let `shoal deploy` send it, or push the image to a registry';
    return userRefusal(user, 'send an image under this name', advice);
  }
  return refuseStackAccess(user, upload.stack);
}

const buildIn = ({ ContainerSpec }: TaskTemplate) => ({
  image: ContainerSpec.Image,
  id: ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL] ?? null,
});

/** Lists the builds of the present and former versions of the services that the user may change. */
function knownBuilds(state: State, user: User, stack: string) {
  const services = stackServices(state, stack).filter((one) => whyAdminOnly(state, user, one) === null);
  const present = services.flatMap(currentAndNextSpecs).map((spec) => spec.TaskTemplate);
  const former = services.flatMap(({ id }) => formerReleases(state.table, id)).map(({ task }) => task);
  return [...present, ...former].map(buildIn);
}

/**
 * Returns the built image of a specification unless it is the stack's own. Name and id count together, since
 * a host tags that id with that name.
 */
export function foreignBuiltImageOf(state: State, user: User, stack: string, spec: ServiceSpec) {
  const build = buildIn(spec.TaskTemplate);
  const { image, id } = build;
  if (id === null && !mayNameUploadedImage(image)) return null;
  const isOwnUpload = sameValue(parseUploadName(image), { stack, id });
  if (isOwnUpload) return null;
  if (knownBuilds(state, user, stack).some((known) => sameValue(known, build))) return null;
  return { what: `the build ${image}`, value: build };
}

const NO_ID = `sha256:${'0'.repeat(64)}`;

/**
 * A dry run comes before the build, so its image has the id `none`. That image is judged as the upload that
 * the build will become.
 */
export function withPlannedUploads(state: State, command: DeployCommand): DeployCommand {
  const { stack } = command;
  if (stack === null || specsChangedBy(state, command).length < command.services.length) return command;
  const services = command.services.map((spec) => {
    const { image, id } = buildIn(spec.TaskTemplate);
    if (id !== 'none') return spec;
    const given = spec.TaskTemplate.ContainerSpec;
    const Labels = { ...given.Labels, [BUILT_IMAGE_ID_LABEL]: NO_ID };
    const ContainerSpec = { ...given, Image: uploadedImageName(image, { stack, id: NO_ID }), Labels };
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
  });
  return { ...command, services };
}
