import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { JOINS_LABEL } from '../../../base/formats/labels.ts';
import { type Check, readStored, ShapeError, text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

/** A part of another service's container that containers of this service use as their own. */
export interface Join {
  part: 'network' | 'pid' | 'ipc' | 'volumes';
  /** full name of the other service */
  service: string;
  /** only for volumes */
  isReadOnly: boolean;
}

const JOIN = /^(?<part>network|pid|ipc|volumes)=(?<service>[a-zA-Z0-9][\w.-]{0,62})(?<mode>:ro)?$/;

const check: Check<Join[]> = (value, path) =>
  text(4_096)(value, path)
    .split(' ')
    .map((word) => {
      const { part, service, mode } = JOIN.exec(word)?.groups ?? {};
      if (service !== undefined)
        return { part: part as Join['part'], service, isReadOnly: mode !== undefined };
      throw new ShapeError(`${path}: expected words such as network=shop_vpn or volumes=shop_app:ro`);
    });

/**
 * This option adds nothing here: `reconcile/containers/joined.ts` gives Docker the container names, since they differ
 * from host to host.
 */
export const joins: Option<Join[]> = {
  key: `TaskTemplate.ContainerSpec.Labels.${JOINS_LABEL}`,
  check,
  toDocker: () => ({}),
  needs: 'joins',
  reach: 'named',
};

const NONE: readonly Join[] = [];

export function joinsOf({ TaskTemplate }: ServiceSpec): readonly Join[] {
  const held = TaskTemplate.ContainerSpec.Labels?.[JOINS_LABEL];
  return held === undefined ? NONE : (readStored(check, held, JOINS_LABEL) ?? NONE);
}
