/**
 * Pulls the proxy's image, and checks that the image runs Caddy. Otherwise one mistyped image name would stop
 * the proxies of all hosts at once.
 */

import { errorText } from '../../../base/system/error-text.ts';
import { dockerodeOptions, type EngineCall } from '../../../drivers/engine/docker/client.ts';
import { nullIf404 } from '../../../drivers/engine/docker/connection.ts';
import { ensureImage } from '../../../drivers/engine/docker/image.ts';
import { hasImage } from '../../../drivers/engine/docker/image-data.ts';
import { createPuller } from '../../../drivers/engine/docker/pull.ts';
import { removeContainer } from '../../../drivers/engine/docker/stop.ts';
import { ENGINE_TIMING } from '../../../drivers/engine/timing.ts';
import type { CaddyContainer } from './container.ts';

/** Pause before an image that failed is tried again, since registries limit pulls. */
const PAUSE_MS = 30_000;

interface Try {
  image: string;
  isDone: boolean;
  /** error of the last attempt; kept while the next attempt runs */
  fault: string | null;
  nextAt: number;
}

/**
 * Returns a function that tells whether an image is ready, and pulls the image in the background. That
 * function throws the error of the last failed attempt.
 */
export function caddyImageFetcher(place: CaddyContainer): (image: string) => Promise<boolean> {
  let last: Try | undefined;
  return async (image) => {
    // `hasImage` throws while the engine is down, so an engine outage does not start the retry delay.
    const isHere = await hasImage(place.docker, image, ENGINE_TIMING.callMs);
    if (last?.image !== image || (last.isDone && !isHere))
      last = { image, isDone: false, fault: null, nextAt: 0 };
    if (performance.now() >= last.nextAt) void attempt(place, last);
    if (last.fault !== null) throw new Error(last.fault);
    return last.isDone;
  };
}

/** Returns the image of the proxy's container, even if that has stopped. Null: there is no container. */
export async function lastCaddyImage({ docker, name }: CaddyContainer): Promise<string | null> {
  const inspect: EngineCall = (engine) => engine.getContainer(name).inspect();
  const found = docker.call<{ Config: { Image: string } }>(`inspect ${name}`, ENGINE_TIMING.callMs, inspect);
  return found.then(({ Config }) => Config.Image, nullIf404);
}

async function attempt(place: CaddyContainer, one: Try): Promise<void> {
  const { docker, logins, watchArrival } = place;
  one.nextAt = Number.POSITIVE_INFINITY;
  let verdict = 'cannot be pulled';
  try {
    await ensureImage(
      docker,
      one.image,
      ENGINE_TIMING.callMs,
      createPuller(docker, ENGINE_TIMING, logins, watchArrival),
    );
    verdict = 'does not run caddy';
    await runOnce(place, one.image);
    one.fault = null;
    one.isDone = true;
  } catch (error) {
    one.fault = `image ${one.image} ${verdict}: ${errorText(error)}; choose another with \`shoal domain set --image\``;
    one.nextAt = performance.now() + PAUSE_MS;
  }
}

async function runOnce({ docker, name: proxy }: CaddyContainer, Image: string): Promise<void> {
  const name = `${proxy}-trial`;
  const remove = () => removeContainer(docker, { id: name, name }, ENGINE_TIMING.removeMs);
  const ask = (call: EngineCall) =>
    docker.call<{ StatusCode?: number }>(`run ${name}`, ENGINE_TIMING.createMs, call);
  const body = { Image, Entrypoint: ['caddy'], Cmd: ['version'], HostConfig: { NetworkMode: 'none' } };
  await remove();
  try {
    await ask((engine) => engine.createContainer(dockerodeOptions(body, { name })));
    await ask((engine) => engine.getContainer(name).start());
    const { StatusCode } = await ask((engine) => engine.getContainer(name).wait());
    if (StatusCode !== 0) throw new Error(`\`caddy version\` exited with code ${StatusCode}`);
  } finally {
    await remove();
  }
}
