/**
 * Caddy refuses a configuration with a key that it does not know, and the tag of an image does not tell its
 * version. So the agent offers the newest dialect first, and an older one after such a refusal.
 */
import { errorText } from '../../../base/system/error-text.ts';

/** Each dialect is named after the first version of Caddy that accepts it. */
export type CaddyDialect = '2.11.5' | '2.8' | '2.6';
export const NEWEST_CADDY_DIALECT: CaddyDialect = '2.11.5';

/**
 * For each dialect: the names that it has added, and the dialect for a Caddy that complains of one of them.
 */
const FALLBACKS: Partial<Record<CaddyDialect, { added: RegExp; older: CaddyDialect }>> = {
  '2.11.5': { added: /(read|write)_idle_timeout|expected_(underscore|dot)_headers/, older: '2.8' },
  '2.8': { added: /stream_close_delay|trusted_proxies|log_append|client_ip/, older: '2.6' },
};

/** Calls `load` with this dialect, then with older ones, and returns the one that Caddy has accepted. */
export async function negotiateDialect(
  dialect: CaddyDialect,
  load: (dialect: CaddyDialect) => Promise<void>,
): Promise<CaddyDialect> {
  try {
    await load(dialect);
    return dialect;
  } catch (error) {
    const older = fallbackFor(dialect, errorText(error));
    if (older === null) throw error;
    return negotiateDialect(older, load);
  }
}

/** Caddy names only the first key that it does not know, and that may belong to an older dialect. */
function fallbackFor(dialect: CaddyDialect, refusal: string): CaddyDialect | null {
  const fallback = FALLBACKS[dialect];
  if (!fallback) return null;
  return fallback.added.test(refusal) ? fallback.older : fallbackFor(fallback.older, refusal);
}
