/**
 * The hostnames of the tasks that have written a volume. Programs such as RabbitMQ find their data by that
 * name (rule D24).
 */
import { MAX_DATE_MS } from '../../base/time.ts';
import { integer, list, object, pair, text } from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';
import { isVolumeRowId } from './volume.ts';

export const MAX_HOSTNAMES = 100;

/** pairs of a task without its stack, such as `db.1`, and its hostname */
export type TaskHostnames = [task: string, hostname: string][];

/** id = volume, group = host; the row with the highest `at` counts for each task */
const parse = object({
  at: integer(0, MAX_DATE_MS),
  names: list(pair(text(400), text(64)), MAX_HOSTNAMES),
});
export type HostnameBody = ReturnType<typeof parse>;

export const hostnameKind: RecordKind<HostnameBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  outlivesOrigin: true,
  mayWrite: (id, group, origin) => group === origin && isVolumeRowId(id),
};
