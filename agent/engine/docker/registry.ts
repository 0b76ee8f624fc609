/** Asks registries for the digests of tags. The engine forwards the requests, as for `docker service create`. */

import type { TagFinding } from '../../../protocol/commands/pin.ts';
import { familiarImage } from '../../../protocol/contract/image-name.ts';
import { oneLineOf } from '../../error-text.ts';
import { delay } from '../pace.ts';
import type { Timing } from '../timing.ts';
import { CallFailed, type Connection, field, isStatus, text } from './connection.ts';
import { isDenied, loginFor, registryOf, type StoredLogins } from './registry-login.ts';

/** Returns the digest that the registry has for the image. Throws one line if there is no answer. */
export async function askRegistry(
  connection: Connection,
  image: string,
  ms: number,
  logins?: StoredLogins,
): Promise<string> {
  const { login, note } = await loginFor(image, logins);
  const path = `/distribution/${familiarImage(image)}/json`;
  try {
    const found = await connection.call(`hear from the registry of ${image}`, ms, { path, login });
    const digest = text(field(found, 'Descriptor'), 'digest');
    if (digest) return digest;
  } catch (err) {
    throw isDenied(err) ? new CallFailed(`${note}: ${oneLineOf(err)}`, 403) : err;
  }
  throw new CallFailed(`the registry told no digest of ${image}`, 404);
}

/**
 * Returns a function that resolves tags to digests. A deploy waits for the result, so the timeout is short, and
 * zero for a local image whose registry was slow before. A late answer still marks the registry as reachable for
 * the next deploy. Docker 20.10 looks up registries one after the other. Without DNS each lookup takes 10 s or more
 * and blocks the engine, so the agent would consider the engine down. So requests to a registry wait for the first
 * request to end, and a slow registry is not asked again for a while. A registry that refuses at once is asked each
 * time.
 */
export function tagReader(
  connection: Connection,
  timing: Timing,
  logins?: StoredLogins,
): (image: string) => Promise<TagFinding> {
  /** by registry: the first pending request, until the engine has finished it */
  const ahead = new Map<string, Promise<void>>();
  const restsUntil = new Map<string, number>();
  const isResting = (registry: string): boolean => (restsUntil.get(registry) ?? 0) > performance.now();
  const note = (registry: string, tookMs: number, hasAnswered: boolean): void => {
    if (hasAnswered || tookMs < timing.tagMs) restsUntil.delete(registry);
    else restsUntil.set(registry, performance.now() + timing.tagRestMs);
  };

  async function ask(image: string, registry: string): Promise<string> {
    await ahead.get(registry);
    if (isResting(registry)) throw new CallFailed('its registry did not answer a moment ago');
    const since = performance.now();
    const asked = askRegistry(connection, image, timing.tagEndMs, logins);
    if (!ahead.has(registry)) {
      const isAnswer = asked.then(() => true, hasAnswered);
      const ended = isAnswer.then((is) => note(registry, performance.now() - since, is));
      ahead.set(
        registry,
        ended.then(() => void ahead.delete(registry)),
      );
    }
    return asked;
  }

  return async (image) => {
    const registry = registryOf(image);
    const isLocal = await isFromNoRegistry(connection, image, timing.tagMs);
    const timeoutMs = !isResting(registry) ? timing.tagMs : isLocal ? 0 : timing.tagAgainMs;
    const since = performance.now();
    const asked = ask(image, registry);
    asked.catch(() => undefined);
    try {
      return { digest: await Promise.race([asked, late(timeoutMs)]) };
    } catch (err) {
      if (!isResting(registry)) note(registry, performance.now() - since, hasAnswered(err));
      return { why: oneLineOf(err), isLocal };
    }
  };
}

/** Whether the registry itself answered. All other errors mean that the engine did not reach it. */
const hasAnswered = (err: unknown): boolean => [401, 403, 404].some((status) => isStatus(err, status));

async function late(ms: number): Promise<never> {
  await delay(ms);
  throw new CallFailed(`its registry did not answer in ${ms / 1000} s`);
}

/** Whether the image was built or loaded here, and never pulled or pushed. */
async function isFromNoRegistry(connection: Connection, image: string, ms: number): Promise<boolean> {
  try {
    const held = await connection.call(`look for image ${image}`, ms, { path: `/images/${image}/json` });
    const digests = field(held, 'RepoDigests');
    return !Array.isArray(digests) || digests.length === 0;
  } catch {
    return false;
  }
}
