/**
 * What the mesh knows of an image tag from its checks of the registry. One duty for each tag stores this, for
 * all stacks.
 */
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { MAX_DATE_MS } from '../../base/time.ts';
import { integer, list, nullable, object, optional, text } from '../../base/wire/shape.ts';
import { readDuty } from '../../rows/records/duty.ts';
import { MAX_PLATFORMS } from '../services/platforms.ts';

export const MAX_SERVICES_OFF_DIGEST = 100;
export const MAX_UNFIT_FOR_DIGEST = 20;
export const MAX_CHECK_ERROR_LENGTH = 500;

const shape = object({
  at: integer(0, MAX_DATE_MS),
  /** name of the host that asked */
  by: text(253),
  digest: text(140),
  /** when a check first found this digest */
  since: integer(0, MAX_DATE_MS),
  /** empty: the platforms are not known */
  platforms: list(text(40), MAX_PLATFORMS),
  /**
   * ids of the services that have switched away from this digest; their history forgets that after ten
   * versions
   */
  left: list(text(30), MAX_SERVICES_OFF_DIGEST),
  /** services whose hosts cannot run this digest */
  unfit: list(object({ id: text(30), why: text(MAX_CHECK_ERROR_LENGTH) }), MAX_UNFIT_FOR_DIGEST),
  /** the stacks whose backup before a release is not made yet, each with its last failure (rule G14) */
  backups: optional(
    list(object({ stack: text(300), error: nullable(text(MAX_CHECK_ERROR_LENGTH)) }), MAX_UNFIT_FOR_DIGEST),
  ),
});
export type LastImageCheck = ReturnType<typeof shape>;

export const IMAGE_CHECK_MEMORY = { type: 'image-check', shape };

/**
 * Returns the duty subject for a tag. The name is cut and hashed, since that of an image may be too long for
 * a row.
 */
export const imageCheckSubject = (tag: string): { name: string; id: string } => ({
  name: `${tag.slice(-100)}#${hash32(tag).toString(36)}`,
  id: 'tag',
});

export const readImageCheck = ({ table }: State, tag: string) =>
  readDuty(table, IMAGE_CHECK_MEMORY, imageCheckSubject(tag));
