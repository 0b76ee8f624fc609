/** The call `checkup`: another host takes part in a check of the network until the stream ends. */

import type { HostId } from '../../../protocol/base/identity.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import {
  flag,
  integer,
  list,
  nullable,
  object,
  oneOf,
  optional,
  text,
} from '../../../protocol/base/wire/shape.ts';
import { oneLine } from '../../base/system/error-text.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import {
  type CheckupPeer,
  type HostReachResult,
  type NetworkCheckup,
  openNetworkCheckup,
} from '../../drivers/network/checkup.ts';
import type { FirewallCheck } from '../../drivers/network/firewall-check.ts';
import type { OverlayDriver } from '../../drivers/network/network.ts';
import { acceptCall, beginCall, type CalledHost, receiveMessage } from './opening.ts';

const MAX_TARGETS = 500;
const port = integer(1, 65_535);
const echo = nullable(object({ address: text(60), port }));
/**
 * The first answer of a host. Callers accept only short texts in `faults`, so `whole` repeats the faults in
 * full.
 */
const opened = object({
  faults: list(text(500), 20),
  whole: optional(list(text(4_000), 20)),
  hindrance: optional(text(500)),
  echo,
});
const wanted = object({
  targets: list(object({ host: text(40), address: text(60), port, echo }), MAX_TARGETS),
});
const micros = integer(0, 60_000_000);
const reached = object({
  reached: list(
    object({
      host: text(40),
      underlayMicros: nullable(micros),
      overlay: nullable(
        object({
          micros: optional(micros),
          fault: optional(oneOf('closed', 'lost')),
          isSilent: optional(flag),
        }),
      ),
    }),
    MAX_TARGETS,
  ),
});

/** Sends the fault `silent` as `lost` with `isSilent`, the only form that callers accept. */
const forWire = (one: HostReachResult) =>
  one.overlay && 'fault' in one.overlay && one.overlay.fault === 'silent'
    ? { ...one, overlay: { fault: 'lost', isSilent: true } }
    : one;

export interface NetworkCheckupContext {
  engine: Engine;
  network: OverlayDriver | null;
  firewall: FirewallCheck;
  /** the addresses at which a network check reaches a member; null: no member has this id */
  targetOf(host: HostId, echoPort: number | null): CheckupPeer | null;
}

/**
 * Takes part in a network check. The caller names only hosts, and this host looks up their addresses itself.
 * So a caller cannot make this host probe other addresses in its private networks.
 */
export async function serveNetworkCheckup(
  { network, firewall, engine, targetOf }: NetworkCheckupContext,
  stream: CallStream,
): Promise<void> {
  const checkup = await openNetworkCheckup(network, firewall, engine.faults?.());
  try {
    await acceptCall(stream);
    const { faults: whole, echo } = checkup;
    const hindrance = checkup.hindrance && oneLine(checkup.hindrance);
    await stream.write(encode({ faults: whole.map(oneLine), whole, echo, ...(hindrance && { hindrance }) }));
    const next = await stream.read();
    if (!next) return;
    const { targets } = wanted(decode(next), 'checkup');
    const known = targets.flatMap(({ host, echo }) => targetOf(host, echo?.port ?? null) ?? []);
    await stream.write(encode({ reached: (await checkup.reach(known)).map(forWire) }));
    // Keep the ports open until the caller ends the stream: other hosts may still be trying them.
    await stream.read();
  } finally {
    checkup.close();
    await stream.end();
  }
}

/** Starts the check on another host, and returns the same interface as a local check. */
export async function remoteNetworkCheckup(stream: CallStream, peer: CalledHost): Promise<NetworkCheckup> {
  await beginCall(stream, 'checkup', {}, peer);
  const { faults, whole = faults, hindrance, echo } = opened(await receiveMessage(stream), 'checkup');
  return {
    faults: whole,
    hindrance,
    echo,
    reach: async (targets) => {
      await stream.write(encode({ targets }));
      const { reached: found } = reached(await receiveMessage(stream), 'checkup');
      return found.map(({ overlay, ...rest }) => ({
        ...rest,
        overlay:
          overlay &&
          (overlay.micros === undefined
            ? { fault: overlay.isSilent ? 'silent' : (overlay.fault ?? 'closed') }
            : { micros: overlay.micros }),
      }));
    },
    close: () => void stream.end(),
  };
}
