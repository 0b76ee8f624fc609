import type { ServiceSpec } from '../contract/spec.ts';
import { STOPPED_LABEL } from './labels.ts';

/**
 * The values of the label `shoal.stopped`, by what becomes of the containers. They start again, or only stay for their
 * logs since the data is that of a backup, or are removed (rule C70).
 */
export const STOP = { kept: 'true', restored: 'restored', removed: 'removed' } as const;

/** True after `compose rm`, until the service is started or deployed again. */
export const hasNoContainers = (spec: ServiceSpec | undefined): boolean =>
  spec?.Labels?.[STOPPED_LABEL] === STOP.removed;
