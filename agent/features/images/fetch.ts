/** Fetches images that are in no registry from other hosts. */

import type { State } from '../../../protocol/base/state.ts';
import { hostName, liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { isOperator } from '../../../protocol/model/objects/readers.ts';
import { imageNeeds } from '../../../protocol/reconcile/images/needs.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { calledHostOf, openCallTo, type PeerCallContext } from '../../between/calls/reach.ts';
import type { OnImageProgress } from '../../drivers/engine/docker/pull.ts';
import { type ImageLoadContext, remoteImageDownload } from './call-image.ts';

/**
 * Lists the hosts to ask, operators first, each with the id that its copy of a build must match. An
 * operator's copy is trusted, because the classic image store cannot prove an id of the containerd store.
 */
export function imageSourceHosts(state: State, image: string) {
  const build = imageNeeds(state).find((need) => need.image === image && need.builtId !== null);
  return liveHosts(state)
    .filter((host) => host !== state.self)
    .sort((a, b) => Number(isOperator(state, b)) - Number(isOperator(state, a)))
    .map((host) => ({
      host,
      name: hostName(state, host),
      id: isOperator(state, host) ? null : (build?.builtId ?? null),
    }));
}

/**
 * Asks the live hosts in turn, and loads the image from the first host that has it. Rejects with a one-line
 * error.
 */
export async function fetchImageFromMesh(
  caller: PeerCallContext & ImageLoadContext,
  image: string,
  count: OnImageProgress,
): Promise<void> {
  const hosts = caller.loop.read((state) => imageSourceHosts(state, image));
  const reasons: string[] = [];
  const chains = await caller.engine.layerChains();
  for (const { host, name, id } of hosts) {
    let hasBegun = false;
    const fetch = async (offered: string[]): Promise<void> => {
      const over = new AbortController();
      try {
        const stream = await openCallTo(caller, host, over.signal);
        const load = await remoteImageDownload(stream, image, offered, calledHostOf(caller, host));
        hasBegun = true;
        await load(caller, (bytes) => count({ bytes, from: name }), id);
      } finally {
        over.abort();
      }
    };
    try {
      // If a partial transfer fails, fetch the whole image: the engine may have lost a layer meanwhile, or
      // store it in another form.
      return await fetch(chains).catch((error) =>
        hasBegun && chains.length > 0 ? fetch([]) : Promise.reject(error),
      );
    } catch (error) {
      reasons.push(`${name}: ${firstLineOf(error)}`);
    }
  }
  const why = reasons.length > 0 ? ` (${reasons.join('; ')})` : '';
  throw new Error(`no other host has image ${image}${why}: deploy again with --build`);
}
