/** Reads which networks a service is on. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { ATTACHABLE_LABEL, INTERNAL_OPTION } from '../../base/formats/labels.ts';

interface Attachment {
  network: string;
  aliases: string[];
  isInternal: boolean;
}

type Networked = Pick<ServiceSpec, 'Networks' | 'TaskTemplate'>;

/** Reads the networks and aliases of a specification. Entries that cannot be read are ignored. */
export function attachmentsOf(spec: Networked): Attachment[] {
  const listed: unknown = spec.Networks ?? spec.TaskTemplate['Networks'];
  return (Array.isArray(listed) ? listed : []).flatMap((one: unknown) => {
    const { Target, Aliases, DriverOpts } = Object(one) as Record<string, unknown>;
    if (typeof Target !== 'string') return [];
    const aliases = (Array.isArray(Aliases) ? Aliases : []).filter((alias) => typeof alias === 'string');
    return [{ network: Target, aliases, isInternal: Object(DriverOpts)[INTERNAL_OPTION] === 'true' }];
  });
}

/** Lists the networks that the compose file of a service calls `attachable`. */
export const attachableOf = (spec: ServiceSpec): string[] =>
  spec.Labels?.[ATTACHABLE_LABEL]?.split(',') ?? [];

/** True if the containers of the service must not reach out of the mesh: all its networks are internal. */
export function isEnclosed(spec: Networked): boolean {
  const attachments = attachmentsOf(spec);
  return attachments.length > 0 && attachments.every(({ isInternal }) => isInternal);
}
