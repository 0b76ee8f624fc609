/**
 * Runs shoal's DNS as the agent does, in a process that takes orders from its parent and can keep its main
 * thread busy. With the argument `plain` it takes datagrams one by one.
 */
import type { Worker } from 'node:worker_threads';
import { startDns } from '../../../agent/drivers/dns/server.ts';
import { DOMAIN, serviceAt, wholeDelta } from './zone.ts';

export type Order = { kind: 'busy' } | { kind: 'die' } | { kind: 'change'; shift: number };
export type Told = { port: number } | { doneNs: string };

const WORK_MS = 20;
const REST_MS = 5;

const tell = (told: Told): void => void process.send?.(told);

/** the present DNS thread */
let thread: Worker | undefined;
process.on('worker', (started) => {
  thread = started;
});

const dns = await startDns({
  listen: [{ address: '127.0.0.1', port: 0 }],
  domain: DOMAIN,
  self: 'asked',
  localSubnets: ['127.0.0.0/8'],
  upstreams: [],
  batch: process.argv[2] !== 'plain',
});
dns.update(wholeDelta());

function work(): void {
  const end = performance.now() + WORK_MS;
  while (performance.now() < end);
  setTimeout(work, REST_MS);
}

process.on('message', async (order: Order) => {
  if (order.kind === 'busy') return work();
  const doneNs = String(process.hrtime.bigint());
  if (order.kind === 'die') await thread?.terminate();
  else dns.update({ serial: 2, services: [['0', serviceAt(0, order.shift)]] });
  tell({ doneNs });
});
process.on('disconnect', () => process.exit());
tell({ port: dns.bound[0]?.port ?? 0 });
