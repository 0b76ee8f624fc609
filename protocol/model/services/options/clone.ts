import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { CLONE_OF_LABEL } from '../../../base/formats/labels.ts';
import { text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/**
 * The feature that the tasks of a clone need. Only the firewall of the overlay network isolates them, so
 * hosts without that network lack it (rule Q2).
 */
export const CLONES_FEATURE = 'clones';

/**
 * This option adds nothing here: `network/overlay/address.ts` marks the container, together with its address.
 */
export const cloneOption: SpecOption<string> = {
  key: `TaskTemplate.ContainerSpec.Labels.${CLONE_OF_LABEL}`,
  check: text(100),
  toDocker: () => ({}),
  name: 'clones',
  reach: 'mesh',
};

/** Returns the stack that the service was cloned from; undefined if it is no clone. */
export const clonedFrom = ({ TaskTemplate }: ServiceSpec): string | undefined =>
  TaskTemplate.ContainerSpec.Labels?.[CLONE_OF_LABEL];
