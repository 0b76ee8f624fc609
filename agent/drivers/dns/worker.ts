/** The DNS thread: it owns the sockets and a copy of the zone, so that nothing the agent does delays an answer. */
import { type MessagePort, parentPort } from 'node:worker_threads';
import { applyDelta, createZone, setLocalSubnets } from '../../../protocol/network/dns/zone.ts';
import { createBatch } from './batch.ts';
import { holdFor } from './hold.ts';
import { listenAll } from './listen.ts';
import type { DnsAddress, FromWorker, ToWorker, WorkerSettings } from './messages.ts';
import { raisePriority, shortenSlice } from './priority.ts';
import { answeringFrom } from './respond.ts';

async function serve(main: MessagePort, settings: WorkerSettings): Promise<void> {
  const zone = createZone(settings.domain, settings.self, settings.localSubnets);
  if (settings.zone !== undefined) applyDelta(zone, settings.zone);
  // Until listening has ended, count all requested addresses as our own.
  let bound = settings.listen;
  const { respond, release } = holdFor(
    zone.loaded ? [] : settings.patient,
    answeringFrom(zone, settings, () => bound),
  );
  const batch = settings.batch ? await createBatch() : undefined;
  const listen = async (at: DnsAddress[]): Promise<DnsAddress[]> => {
    const ready: FromWorker = await listenAll(at, respond, batch);
    main.postMessage(ready);
    return ready.bound;
  };
  main.on('message', (message: ToWorker) => {
    if (message.kind === 'delta') applyDelta(zone, message.delta);
    else if (message.kind === 'localSubnets') setLocalSubnets(zone, message.subnets);
    else void listen([message.at]).then((more) => bound.push(...more));
    if (zone.loaded) release();
  });
  raisePriority();
  if (settings.batch) await shortenSlice();
  bound = await listen(settings.listen);
}

const main = parentPort;
if (main === null) throw new Error('worker.ts runs as a thread of the agent only: see server.ts');
// The first message contains the settings; all later messages are changes.
main.once('message', (settings: WorkerSettings) => serve(main, settings));
