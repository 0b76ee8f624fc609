import type { ServiceSpec } from '../contract/spec.ts';
import { STOPPED_LABEL } from './labels.ts';

/**
 * The values of the label `shoal.stopped`, by what becomes of the containers (rule C70). `kept`: they start
 * again. `restored`: they stay only for their logs, since the data is now that of a backup. `removed`: they
 * are removed.
 */
export const STOP_MODES = { kept: 'true', restored: 'restored', removed: 'removed' } as const;

/** True after `compose rm`, until the service is started or deployed again. */
export const isStoppedAndRemoved = (spec: ServiceSpec | undefined): boolean =>
  spec?.Labels?.[STOPPED_LABEL] === STOP_MODES.removed;
