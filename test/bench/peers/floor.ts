/** The floor: creates and starts the same containers directly on the engines, all at once. */
import type { Bed, Host } from '../../hosts/bed.ts';
import { ask, runningOn } from '../engines.ts';
import { HTTPD, type Peer } from './peer.ts';

export const floor: Peer = {
  up: async () => undefined,
  create: async (bed, service, replicas) => {
    const hosts = bed.hosts();
    const jobs = Array.from({ length: replicas }, (_, i) => {
      const host = hosts[i % hosts.length];
      return host ? start(host, `${service}-${i}`) : Promise.resolve();
    });
    await Promise.all(jobs);
  },
  remove: async (bed: Bed) => {
    await Promise.all(bed.hosts().map(clear));
  },
  down: async () => undefined,
};

async function start(host: Host, name: string): Promise<void> {
  const { image, command, stopSignal } = HTTPD;
  const body = { Image: image, Entrypoint: command, StopSignal: stopSignal };
  await ask(host, 'POST', `/containers/create?name=${name}`, body);
  await ask(host, 'POST', `/containers/${name}/start`);
}

async function clear(host: Host): Promise<void> {
  const found = await runningOn(host);
  await Promise.all(found.map(({ Id }) => ask(host, 'DELETE', `/containers/${Id}?force=1`)));
}
