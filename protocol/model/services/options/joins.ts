import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { JOINED_SERVICES_LABEL } from '../../../base/formats/labels.ts';
import { readIfValid, ShapeError, text, type Validator } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** A part of another service's container that containers of this service use as their own. */
export interface ContainerJoin {
  part: 'network' | 'pid' | 'ipc' | 'volumes';
  /** full name of the other service */
  service: string;
  /** only for volumes */
  isReadOnly: boolean;
}

const JOIN = /^(?<part>network|pid|ipc|volumes)=(?<service>[a-zA-Z0-9][\w.-]{0,62})(?<mode>:ro)?$/;

const check: Validator<ContainerJoin[]> = (value, path) =>
  text(4_096)(value, path)
    .split(' ')
    .map((word) => {
      const { part, service, mode } = JOIN.exec(word)?.groups ?? {};
      if (service !== undefined)
        return { part: part as ContainerJoin['part'], service, isReadOnly: mode !== undefined };
      throw new ShapeError(`${path}: expected words such as network=shop_vpn or volumes=shop_app:ro`);
    });

/**
 * This option adds nothing here: `reconcile/containers/joined.ts` gives Docker the container names, since
 * they differ from host to host.
 */
export const joinsOption: SpecOption<ContainerJoin[]> = {
  key: `TaskTemplate.ContainerSpec.Labels.${JOINED_SERVICES_LABEL}`,
  check,
  toDocker: () => ({}),
  name: 'joins',
  reach: 'named',
};

const NONE: readonly ContainerJoin[] = [];

export function containerJoins({ TaskTemplate }: ServiceSpec): readonly ContainerJoin[] {
  const held = TaskTemplate.ContainerSpec.Labels?.[JOINED_SERVICES_LABEL];
  return held === undefined ? NONE : (readIfValid(check, held, JOINED_SERVICES_LABEL) ?? NONE);
}
