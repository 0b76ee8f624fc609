/** All duties, in the order in which a host looks at them. To add one, write its file in `types/` and add a line here. */

import type { AnyDuty } from './duty.ts';
import { alerts } from './types/alerts.ts';
import { autoscale } from './types/autoscale.ts';
import { backup } from './types/backup.ts';
import { delivery } from './types/delivery.ts';
import { drill } from './types/drill.ts';
import { drillRemains } from './types/drill-remains.ts';
import { expiry } from './types/expiry.ts';
import { imageCheck } from './types/image-check.ts';
import { imageReturn } from './types/image-return.ts';
import { publicDns } from './types/public-dns.ts';
import { repository } from './types/repository.ts';
import { room } from './types/room.ts';
import { visit } from './types/visit.ts';

// biome-ignore format: one line for each duty
export const DUTIES: AnyDuty[] = [
  alerts,
  delivery,
  room,
  imageCheck,
  imageReturn,
  repository,
  backup,
  drill,
  drillRemains,
  publicDns,
  expiry,
  visit,
  autoscale,
];
