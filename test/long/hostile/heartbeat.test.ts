/** Heartbeats among noise, forgeries, and old datagrams that are sent again, changed or not. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Identity, loadIdentity } from '../../../agent/base/keys/keys.ts';
import { createHostPairKeys } from '../../../agent/drivers/heartbeat/keys.ts';
import { encodeHeartbeat, hostIdPrefix } from '../../../protocol/membership/heartbeat/packet.ts';
import { type Agent, type Bed, endAll, expectUnharmed, startBed, under } from '../../hostile/bed.ts';
import { shoot } from '../../hostile/datagrams.ts';
import { garbage, mutated } from '../../hostile/noise.ts';

const COUNT = 30_000;
let bed: Bed;
let old: Uint8Array[] = [];

beforeAll(async () => {
  bed = await startBed('beats');
  old = Array.from({ length: 100 }, (_, i) =>
    earlier(identityOf(bed.witness), identityOf(bed.victim), i + 1),
  );
});
afterAll(endAll);

const identityOf = ({ host }: Agent): Identity => loadIdentity(join(host.dir, 'data'));

/** Makes a datagram from an earlier start of the sender, as somebody on the network may have recorded it. */
function earlier(sender: Identity, receiver: Identity, counter: number): Uint8Array {
  const life = { epoch: 0, starts: 1 };
  const keys = createHostPairKeys({ mesh: sender.mesh, self: sender.host, ...life }, sender.sealing.seed);
  keys.know([{ host: receiver.host, dh: receiver.sealing.publicKey }]);
  const packet = {
    ...{ type: 'feeler' as const, sender: hostIdPrefix(sender.host), ...life, counter, incarnation: 1 },
    ...{ digest: [1, 2] as [number, number], mainAgeMs: 0, wall: 0, echo: 0, echoDelayMs: undefined },
    ...{ load: { cpuMille: 0, memoryMille: 0, containers: 0 }, relayed: [] },
  };
  const sealed = encodeHeartbeat(packet, receiver.host, keys.mac);
  if (!sealed) throw new Error('the two hosts have no key in common');
  return sealed;
}

it.each([
  ['noise', () => garbage(1_400)],
  ['datagrams of an earlier start', (i: number) => old[i % old.length] ?? garbage(1)],
  ['changed datagrams', (i: number) => mutated(old[i % old.length] ?? garbage(1))],
])('%s: both hosts still hear each other, and nothing is answered', async (_, packet) => {
  const watched = await under(bed, async () => {
    const shot = await shoot({ port: bed.victim.host.port, address: '127.0.0.1' }, COUNT, packet);
    expect(shot.heard).toBe(0);
  });
  await expectUnharmed(bed, watched);
});
