// Finds names that still lead to a lost host, and until when.
import { setTimeout as pause } from 'node:timers/promises';
import type { Host } from './bed.ts';
import { endpointsAt } from './names.ts';
import { until } from './run.ts';
import { cli, HEAL_MS } from './scenario.ts';

export interface Watch {
  /** Unix ms of the last question whose answer named the address; 0: there was none */
  stop(): Promise<number>;
}

/** Asks all hosts for services (`web.shop`) again and again. */
export function watchNames(hosts: Host[], services: string[], address: string): Watch {
  let stopping = false;
  let lastAt = 0;
  const look = async (host: Host, service: string): Promise<void> => {
    const askedAt = Date.now();
    const endpoints = await endpointsAt(host, service);
    if (endpoints?.some((endpoint) => endpoint.startsWith(`${address}:`))) lastAt = Math.max(lastAt, askedAt);
  };
  const ended = (async () => {
    while (!stopping) {
      await Promise.all(hosts.flatMap((host) => services.map((service) => look(host, service))));
      await pause(100);
    }
  })();
  return {
    stop: async () => {
      stopping = true;
      await ended;
      return lastAt;
    },
  };
}

/**
 * Returns when the mesh first reported that a host has failed (Unix ms), by the events that `asked` gathers.
 * Waits until it does.
 */
export async function verdictOn(asked: Host, name: string): Promise<number> {
  return until(`${asked.name} tells of a verdict on ${name}`, HEAL_MS, async () => {
    const { out } = await cli(asked, 'events', '--json', '--since', '1m');
    const verdicts = out
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line))
      .filter(({ kind, host }) => kind === 'host.failed' && host === name);
    return verdicts.length === 0 ? undefined : Math.min(...verdicts.map(({ at }) => Date.parse(at)));
  });
}
