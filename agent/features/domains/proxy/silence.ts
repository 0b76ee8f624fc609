import { askHttp } from '../request.ts';
import { hasAdminSocket } from './admin.ts';

/** A Caddy whose admin API is silent may be replaced after this many requests. A few mean nothing, since they may fail because of the agent. */
export const MAX_ADMIN_SILENCES = 5;
/** A Caddy that is only slow gets about ten minutes. A new one would be just as slow, and the ports would be closed meanwhile. */
const MAX_SLOW_SILENCES = 20;
const VISIT_MS = 10_000;

/** True if Caddy is likely to answer again: its host is overloaded, or it still answers visitors. */
export async function isCaddyOnlySlow(
  folder: string,
  silences: number,
  isOverloaded: boolean,
  port = 80,
): Promise<boolean> {
  if (silences >= MAX_SLOW_SILENCES || !hasAdminSocket(folder)) return false;
  return isOverloaded || askHttp({ host: '127.0.0.1', port }, VISIT_MS).then(Boolean, () => false);
}
