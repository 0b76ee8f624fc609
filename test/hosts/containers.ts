// Asks the engines of a bed over their sockets, which is faster than starting a docker CLI each time.
import { request } from 'node:http';
import { z } from 'zod';
import type { Host, Hosts } from './bed.ts';
import { HEAL_MS } from './run.ts';

/** One container of one host, running or not. */
export interface Container {
  host: number;
  id: string;
  name: string;
  /** id of its image */
  image: string;
  running: boolean;
  labels: Record<string, string>;
  /** `shop_web.2`; '' when it is not shoal's */
  task: string;
}

const listed = z.array(
  z.object({
    Id: z.string(),
    Names: z.array(z.string()),
    ImageID: z.string(),
    State: z.string(),
    Labels: z.record(z.string(), z.string()),
  }),
);

/** Lists every container of every host that has power. */
export async function containersOf(bed: Hosts): Promise<Container[]> {
  const on = bed.status().filter((status) => status.on);
  const lists = await Promise.all(on.map(({ host }) => containersOn(host)));
  return lists.flat();
}

async function containersOn(host: Host): Promise<Container[]> {
  const found = listed.parse(JSON.parse(await ask(host, '/containers/json?all=1')));
  // The agent's probe for the log settings has no image, and exists only for a moment.
  const lasting = found.filter(({ ImageID }) => ImageID !== '');
  return lasting.map(({ Id, Names, ImageID, State, Labels }) => ({
    host: host.index,
    id: Id,
    name: (Names[0] ?? '').slice(1),
    image: ImageID,
    running: State === 'running',
    labels: Labels,
    task: taskOf(Labels),
  }));
}

/** Lists the running containers of one service, by its full name. */
export async function running(bed: Hosts, service: string): Promise<Container[]> {
  const all = await containersOf(bed);
  return all.filter((one) => one.running && one.labels['shoal.service'] === service);
}

function taskOf(labels: Record<string, string>): string {
  const index = labels['shoal.task']?.split('.').slice(1).join('.');
  return index === undefined ? '' : `${labels['shoal.service']}.${index}`;
}

/** A container that started or died. */
export interface Happening {
  host: number;
  what: 'start' | 'die';
  id: string;
  /** `shop_web.2`; '' when it is not shoal's */
  task: string;
  /** ms since 1970, by the engine's clock */
  at: number;
}

const event = z.object({
  Action: z.enum(['start', 'die']),
  Actor: z.object({ ID: z.string(), Attributes: z.record(z.string(), z.string()) }),
  timeNano: z.number(),
});

/**
 * Lists starts and ends of containers on all hosts since `sinceMs`, by default since their engines started.
 * An engine keeps only the last 256 events, so two complete lists may differ although nothing has happened.
 */
export async function happeningsOf(bed: Hosts, sinceMs = 0): Promise<Happening[]> {
  const all = await Promise.all(bed.hosts().map((host) => happenings(host, sinceMs)));
  return all.flat();
}

/** Lists the same for one host. */
export async function happenings(host: Host, sinceMs = 0): Promise<Happening[]> {
  const filters = encodeURIComponent(JSON.stringify({ type: ['container'], event: ['start', 'die'] }));
  const until = Math.ceil(Date.now() / 1000) + 1;
  const text = await ask(host, `/events?since=1&until=${until - 1}&filters=${filters}`);
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => event.parse(JSON.parse(line)))
    .map(({ Action, Actor, timeNano }) => ({
      host: host.index,
      what: Action,
      id: Actor.ID,
      task: taskOf(Actor.Attributes),
      at: timeNano / 1e6,
    }))
    .filter(({ at }) => at >= sinceMs);
}

function ask(host: Host, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const asked = request(
      { socketPath: host.dockerSocket, path, timeout: HEAL_MS, agent: false },
      (answer) => {
        const chunks: Buffer[] = [];
        answer.on('data', (chunk: Buffer) => chunks.push(chunk));
        answer.on('error', reject);
        answer.on('end', () => resolve(String(Buffer.concat(chunks))));
      },
    );
    asked.on('timeout', () => asked.destroy(new Error(`${host.name}'s engine does not answer ${path}`)));
    asked.on('error', reject);
    asked.end();
  });
}
