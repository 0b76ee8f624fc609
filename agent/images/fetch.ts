/** Fetches images that are in no registry from other hosts. */

import { hostName, liveHosts } from '../../protocol/membership/view.ts';
import { type Caller, peerOf, reach } from '../calls/reach.ts';
import { expectDone } from '../engine/copy.ts';
import type { Count } from '../engine/docker/pull.ts';
import type { Engine, ExecSession } from '../engine/engine.ts';
import { firstLineOf } from '../system/error-text.ts';
import { remoteImage } from './call-image.ts';
import { takeImage } from './take.ts';

/** Asks the live hosts in turn, and loads the image from the first host that has it. Rejects with one line. */
export async function fetchImage(caller: Caller, engine: Engine, image: string, count: Count): Promise<void> {
  const hosts = caller.loop.read((state) =>
    liveHosts(state)
      .filter((host) => host !== state.self)
      .map((host) => ({ host, name: hostName(state, host) })),
  );
  const reasons: string[] = [];
  const chains = await engine.layerChains();
  for (const { host, name } of hosts) {
    let hasBegun = false;
    const fetch = async (offered: string[]): Promise<void> => {
      const over = new AbortController();
      try {
        const stream = await reach(caller, host, over.signal);
        const source = await remoteImage(stream, image, offered, peerOf(caller, host));
        hasBegun = true;
        await carry(source, takeImage(engine, image, true), (bytes) => count({ bytes, from: name }));
      } finally {
        over.abort();
      }
    };
    try {
      // If a partial transfer fails, fetch the whole image: the engine may have lost a layer meanwhile, or store it
      // in another form.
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

async function carry(
  source: ExecSession,
  target: ExecSession,
  count: (bytes: number) => void,
): Promise<void> {
  let carried = 0;
  try {
    for await (const { bytes } of source.output) {
      await target.write(bytes);
      carried += bytes.length;
      count(carried);
    }
    await source.exitCode();
  } catch (error) {
    target.close();
    throw error;
  }
  target.endInput();
  await expectDone(target);
}
