/** Tells from a specification whether its tasks are meant to take requests. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { writtenLabel } from '../../base/formats/access.ts';
import {
  DEFAULT_PORT_LABEL,
  DOMAINS_LABEL,
  EXPOSED_LABEL,
  LISTENS_LABEL,
} from '../../base/formats/labels.ts';

export const isPublished = (spec: ServiceSpec): boolean =>
  Boolean(
    spec.EndpointSpec?.Ports?.length || writtenLabel(spec, DOMAINS_LABEL) || spec.Labels?.[EXPOSED_LABEL],
  );

/** True if it has `ports`, `expose` or a domain. */
export function namesPort(spec: ServiceSpec): boolean {
  const exposed = spec.Labels?.[LISTENS_LABEL] ?? spec.Labels?.[DEFAULT_PORT_LABEL] ?? 'none';
  return exposed !== 'none' || isPublished(spec);
}
