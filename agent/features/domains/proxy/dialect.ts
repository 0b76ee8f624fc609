/**
 * Caddy refuses a configuration with a key that it does not know, and the tag of an image does not tell its version.
 * So the agent offers the newest dialect first, and an older one after such a refusal.
 */
import { textOf } from '../../../base/system/error-text.ts';

/** Each dialect is named after the first version of Caddy that accepts it. */
export type Dialect = '2.11.5' | '2.8' | '2.6';
export const NEWEST_DIALECT: Dialect = '2.11.5';

/** For each dialect: the names that it has added, and the dialect for a Caddy that complains of one of them. */
const FALLBACKS: Partial<Record<Dialect, { added: RegExp; older: Dialect }>> = {
  '2.11.5': { added: /(read|write)_idle_timeout|expected_(underscore|dot)_headers/, older: '2.8' },
  '2.8': { added: /stream_close_delay|trusted_proxies|log_append|client_ip/, older: '2.6' },
};

/** Calls `load` with this dialect, then with older ones, and returns the one that Caddy has accepted. */
export async function negotiate(
  dialect: Dialect,
  load: (dialect: Dialect) => Promise<void>,
): Promise<Dialect> {
  try {
    await load(dialect);
    return dialect;
  } catch (error) {
    const older = fallbackFor(dialect, textOf(error));
    if (older === null) throw error;
    return negotiate(older, load);
  }
}

/** Caddy names only the first key that it does not know, and that may belong to an older dialect. */
function fallbackFor(dialect: Dialect, refusal: string): Dialect | null {
  const fallback = FALLBACKS[dialect];
  if (!fallback) return null;
  return fallback.added.test(refusal) ? fallback.older : fallbackFor(fallback.older, refusal);
}
