/**
 * Makes the deploy of a one-off command whose service comes from a compose file, and need not run in the
 * mesh.
 */
import { z } from 'zod';
import type { ApiRoutes } from '../../../protocol/base/contract/api.ts';
import type { FileInput } from '../../../protocol/base/contract/files.ts';
import type { OneOffOverrides, ServiceToRun } from '../../../protocol/base/contract/run.ts';
import { PULL_CHOICES, type ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { dependsOnText, readDependsOn } from '../../../protocol/base/formats/depends-on.ts';
import {
  ADMIN_ONE_OFF_LABEL,
  DEPENDS_ON_LABEL,
  ENCRYPTED_NETWORKS_LABEL,
  EXTERNAL_VOLUMES_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { fileKey } from '../../../protocol/control/commands/objects/new-files.ts';
import { fileUses, withFileNames } from '../../../protocol/model/files/uses.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { ApiError } from '../../base/api-error.ts';
import { deployBodyShape } from '../inputs/deploy-body.ts';
import { fileInputShape } from '../inputs/file-input.ts';
import { oneOffSpec } from './spec.ts';

export const serviceToRunShape = z.strictObject({
  stack: deployBodyShape.shape.stack.unwrap(),
  spec: deployBodyShape.shape.services.element,
  files: z.array(fileInputShape).optional(),
  pull: z.enum(PULL_CHOICES).optional(),
});

/** Throws ApiError if the specification is wrong, or is not that of the service `name`. */
export function checkServiceToRun(name: string, { spec }: ServiceToRun): void {
  const checked = checkSpec(spec);
  if ('why' in checked) throw new ApiError('BAD_SPEC', checked.why);
  if (spec.Name !== name)
    throw new ApiError('BAD_REQUEST', `the specification is that of ${spec.Name}, not of ${name}`);
}

/** Drops `restart: true`, since a command must not begin again when its dependency is updated (rule D13). */
function withoutRestarts(text: string | undefined): string | undefined {
  const dependsOn = readDependsOn(text ?? '');
  return dependsOn ? dependsOnText(dependsOn.map((one) => ({ ...one, restart: false }))) : text;
}

/**
 * Gives the command its own copies of the files. Under their own names they would become the newest versions,
 * which backups and other stacks use.
 */
function withCopies(spec: ServiceSpec, given: readonly FileInput[], prefix: string) {
  const used = given.filter((file) => fileUses(spec).some((use) => fileKey(use) === fileKey(file)));
  const files = used.map((file, at) => ({ ...file, name: `${prefix}-${at + 1}` }));
  const names = new Map(used.map((file, at) => [fileKey(file), files[at]?.name]));
  return { services: [withFileNames(spec, (file) => names.get(fileKey(file)) ?? file.name)], files };
}

/** `mark`: as for `oneOffSpec`. */
export function oneOffDeployFromFile(
  { stack, spec, files = [], pull }: ServiceToRun,
  settings: OneOffOverrides,
  mark: string,
  isByAdmin: boolean,
): ApiRoutes['POST /deploy']['body'] {
  // No deploy has checked this service, so the guards need the labels that they go by.
  const oneOff = withSpecLabels(oneOffSpec(spec, settings, mark), {
    [STACK_LABEL]: stack,
    // The names of the copies do not tell whose secrets they are, so an admin's run is marked. The guards
    // treat this label as root access, like any label that declares no reach.
    [ADMIN_ONE_OFF_LABEL]: isByAdmin ? 'true' : undefined,
    [EXTERNAL_VOLUMES_LABEL]: spec.Labels?.[EXTERNAL_VOLUMES_LABEL],
    [ENCRYPTED_NETWORKS_LABEL]: spec.Labels?.[ENCRYPTED_NETWORKS_LABEL],
    [DEPENDS_ON_LABEL]: withoutRestarts(spec.Labels?.[DEPENDS_ON_LABEL]),
  });
  return { ...withCopies(oneOff, files, `${stack}_run-${mark}`), pull };
}
