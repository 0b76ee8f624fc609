/**
 * The `z` and `Z` of bind mounts. They stand in a label of the service, not in its task template. Otherwise
 * the first deploy after an upgrade would replace containers, also on hosts without SELinux.
 */

import type { ServiceSpec } from '../contract/spec.ts';
import { SELINUX_LABEL } from './labels.ts';

/** `z`: all containers may use the files. `Z`: only the container that has mounted them last. */
export type SelinuxRelabel = 'z' | 'Z';

/** Lists the sources of the bind mounts that get an SELinux label. */
export function selinuxRelabelsOf({ Labels }: ServiceSpec): [source: string, SelinuxRelabel][] {
  try {
    return Object.entries(JSON.parse(Labels?.[SELINUX_LABEL] ?? '{}')).flatMap(([source, how]) =>
      how === 'z' || how === 'Z' ? [[source, how] as [string, SelinuxRelabel]] : [],
    );
  } catch {
    return [];
  }
}
