/** Dials an address of an invite again and again, until a host that joins has met the mesh. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Loop } from './loop.ts';
import type { Mesh } from './mesh/mesh.ts';

const SEED_RETRY_MS = 1_000;

const peersUp = (loop: Loop): boolean => loop.read((state) => state.gossip.peers.size > 0);

export async function dialUntil(
  { mesh, loop }: { mesh: Mesh; loop: Loop },
  address: string,
  done: () => boolean,
  failed: (address: string, why: string) => void,
): Promise<void> {
  const at = address.lastIndexOf(':');
  for (; !done(); await sleep(SEED_RETRY_MS)) {
    // Already connected: the peer may still be sending its member list. Do not dial again.
    if (peersUp(loop)) continue;
    try {
      await mesh.dial(address.slice(0, at), Number(address.slice(at + 1)));
    } catch (error) {
      failed(address, error instanceof Error ? error.message : String(error));
    }
  }
}
