/** The recovery of a stack whose data was on a lost host. */
import type { OperationLine } from './operations.ts';
import type { Fix } from './problems.ts';
import type { VolumeRecoveryOption } from './volume-info.ts';

export interface RecoveryRoutes {
  /** Tells what `POST /stacks/:stack/recover` would do and what it would lose, and changes nothing. */
  'GET /stacks/:stack/recover': { out: RecoveryPlan };
  /**
   * Gives each volume of the stack whose host is lost its newest data, and deletes nothing. `:stack` may also
   * be a service without a stack. The same request continues a recovery that broke off.
   * `GET /failovers/:stack` then tells what the stack still waits for.
   */
  'POST /stacks/:stack/recover': { body: RecoveryRequest; out: OperationLine<RecoveryPlan> };
}

interface RecoveryRequest {
  /** `until` of each volume of a plan, by its name: the request is refused if it would now lose more */
  accepted?: Record<string, number | null>;
}

export interface RecoveryPlan {
  volumes: RecoveredVolume[];
  /** the volumes whose tasks go on waiting */
  waiting: { name: string; mountedAt?: string; why: string; fixes: Fix[] }[];
  /** the images that the live hosts lack, and that come from the latest backup */
  images: string[];
  notes: string[];
}

export interface RecoveredVolume {
  name: string;
  /** only for an anonymous volume, such as `/data of shop_cache.1` */
  mountedAt?: string;
  /** `empty`: only for an anonymous volume without a copy */
  source: VolumeRecoveryOption['kind'] | 'empty';
  /** the name of the host that gets the volume; null: it starts empty wherever its task runs */
  host: string | null;
  /** the data has the writes up to this time, in Unix ms; null: not known, or there is no data */
  until: number | null;
  /** such as `all writes since 2026-03-01 14:05:09 UTC`; null: nothing */
  loses: string | null;
}
