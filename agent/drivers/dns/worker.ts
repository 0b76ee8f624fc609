/**
 * The DNS thread: it owns the sockets and a copy of the zone, so that nothing the agent does delays an
 * answer.
 */
import { type MessagePort, parentPort } from 'node:worker_threads';
import { deltaOfPatch } from '../../../protocol/network/dns/patch.ts';
import { applyDelta, createMeshZone, setLocalSubnets } from '../../../protocol/network/dns/zone.ts';
import { raiseThreadPriority } from '../../base/system/thread-priority.ts';
import { createDatagramBatcher } from './batch.ts';
import { holdDnsQueries } from './hold.ts';
import { openDnsListeners } from './listen.ts';
import type { DnsAddress, DnsListenResult, DnsWorkerSettings, ToDnsWorker } from './messages.ts';
import { dnsResponderFromSettings } from './respond.ts';
import { shortenTimeSlice } from './time-slice.ts';

/** Answers take microseconds, so other threads are hardly delayed. */
const THREAD_PRIORITY = -10;

async function serve(main: MessagePort, settings: DnsWorkerSettings): Promise<void> {
  const zone = createMeshZone(settings.domain, settings.self, settings.localSubnets);
  if (settings.zone !== undefined) applyDelta(zone, settings.zone);
  // Until listening has ended, count all requested addresses as our own.
  let bound = settings.listen;
  const { respond, release } = holdDnsQueries(
    zone.loaded ? [] : settings.patient,
    dnsResponderFromSettings(zone, settings, () => bound),
  );
  const batch = settings.batch ? await createDatagramBatcher() : undefined;
  const listen = async (at: DnsAddress[]): Promise<DnsAddress[]> => {
    const ready: DnsListenResult = await openDnsListeners(at, respond, batch);
    main.postMessage(ready);
    return ready.bound;
  };
  main.on('message', (message: ToDnsWorker) => {
    if (message.kind === 'patch') applyDelta(zone, deltaOfPatch(zone, message.patch));
    else if (message.kind === 'localSubnets') setLocalSubnets(zone, message.subnets);
    else void listen([message.at]).then((more) => bound.push(...more));
    if (zone.loaded) release();
  });
  raiseThreadPriority(THREAD_PRIORITY);
  if (settings.batch) await shortenTimeSlice();
  bound = await listen(settings.listen);
}

const main = parentPort;
if (main === null) throw new Error('worker.ts runs as a thread of the agent only: see server.ts');
// The first message contains the settings; all later messages are changes.
main.once('message', (settings: DnsWorkerSettings) => serve(main, settings));
