/**
 * All duties, in the order in which a host looks at them. To add one, write its file in `types/` and add a
 * line here.
 */

import type { AnyDuty } from './duty.ts';
import { alertsDuty } from './types/alerts.ts';
import { autoscaleDuty } from './types/autoscale.ts';
import { backupDuty } from './types/backup.ts';
import { deliveryDuty } from './types/delivery.ts';
import { drillDuty } from './types/drill.ts';
import { drillCleanupDuty } from './types/drill-remains.ts';
import { encryptionDuty } from './types/encryption.ts';
import { stackExpiryDuty } from './types/expiry.ts';
import { imageCheckDuty } from './types/image-check.ts';
import { newerImageDuty } from './types/newer-image.ts';
import { publicDnsDuty } from './types/public-dns.ts';
import { repoTestDuty } from './types/repository.ts';
import { spareCapacityDuty } from './types/room.ts';
import { testVisitDuty } from './types/visit.ts';

// biome-ignore format: one line for each duty
export const DUTIES: AnyDuty[] = [
  alertsDuty,
  deliveryDuty,
  spareCapacityDuty,
  imageCheckDuty,
  newerImageDuty,
  repoTestDuty,
  backupDuty,
  drillDuty,
  drillCleanupDuty,
  publicDnsDuty,
  stackExpiryDuty,
  testVisitDuty,
  autoscaleDuty,
  encryptionDuty,
];
