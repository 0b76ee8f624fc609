// A client that keeps asking for a service by name while a test changes something.
import { setTimeout as pause } from 'node:timers/promises';
import { type Bed, type Host, ok } from './bed.ts';
import type { Container } from './containers.ts';
import { answering, endpointsAt } from './names.ts';

/** The time to live of every answer, for which clients may use it. */
const TTL_MS = 1_000;

export interface Traffic {
  /** rounds so far; each asks for the name and sends a request to every endpoint in the answer */
  rounds: number;
  /** requests so far */
  requests: number;
  /** fewest different containers that answered in one round */
  fewest: number;
  /**
   * requests and questions without an answer: `10.77.0.2:8080, 12 ms after it was named, given up after 3
   * ms`, `web.shop, asked of h1`
   */
  unanswered: string[];
  /** every container that has answered */
  containers: Set<string>;
  stop(): Promise<void>;
}

/**
 * Asks `host` for `service` (`web.shop`) again and again. A second client keeps using each answer for as long
 * as its time to live allows.
 */
export function startTraffic(host: Host, service: string): Traffic {
  let stopping = false;
  const traffic: Traffic = {
    rounds: 0,
    requests: 0,
    fewest: Number.POSITIVE_INFINITY,
    unanswered: [],
    containers: new Set(),
    stop: async () => {
      stopping = true;
      await ended;
    },
  };
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    while (!stopping) {
      await step();
      await pause(10);
    }
  };
  const ended = Promise.all([
    repeat(() => round(traffic, host, service)),
    repeat(keeper(traffic, host, service)),
  ]);
  return traffic;
}

async function round(traffic: Traffic, host: Host, service: string): Promise<void> {
  const endpoints = await lookUp(traffic, host, service);
  const namedAt = performance.now();
  const ids = await Promise.all(endpoints.map((endpoint) => request(traffic, endpoint, namedAt)));
  traffic.rounds += 1;
  traffic.fewest = Math.min(traffic.fewest, new Set(ids.filter((id) => id !== null)).size);
}

/** Sends one request at a time, to the endpoints of one answer in turn until its time is over. */
function keeper(traffic: Traffic, host: Host, service: string): () => Promise<void> {
  let kept: string[] = [];
  let namedAt = Number.NEGATIVE_INFINITY;
  let turn = 0;
  return async () => {
    if (performance.now() - namedAt >= TTL_MS) {
      kept = await lookUp(traffic, host, service);
      namedAt = performance.now();
    }
    const endpoint = kept[turn++ % kept.length];
    if (endpoint !== undefined) await request(traffic, endpoint, namedAt);
  };
}

async function lookUp(traffic: Traffic, host: Host, service: string): Promise<string[]> {
  const endpoints = await endpointsAt(host, service);
  if (endpoints === null) traffic.unanswered.push(`${service}, asked of ${host.name}`);
  return endpoints ?? [];
}

async function request(traffic: Traffic, endpoint: string, namedAt: number): Promise<string | null> {
  const askedAt = performance.now();
  const id = await answering(endpoint);
  traffic.requests += 1;
  if (id === null) {
    const [age, took] = [askedAt - namedAt, performance.now() - askedAt].map(Math.round);
    traffic.unanswered.push(`${endpoint}, ${age} ms after it was named, given up after ${took} ms`);
  } else traffic.containers.add(id);
  return id;
}

/**
 * Asks for a name, then sends requests to all its endpoints, at once and once more while the answer may still
 * be used.
 */
const ASK = `
asked=0
fetch() {
  for at in $found; do
    asked=$((asked + 1))
    printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 $at 80 | grep -q shoal || echo "no answer of $at, named $1"
  done
}
until [ -f /tmp/over ]; do
  found=$(lookup "$0")
  fetch 'just now'
  sleep 0.8
  fetch '0.8 s ago'
done
rm /tmp/over
echo "$asked asked"`;

/**
 * Does the same from inside a container, over the containers' network. `stop` resolves to the failures, then
 * the count.
 */
export function startTrafficInside(bed: Bed, { host, id }: Container, service: string) {
  const asking = bed.docker(host, 'exec', id, 'sh', '-c', ASK, service);
  return {
    stop: async (): Promise<string[]> => {
      ok(await bed.docker(host, 'exec', id, 'touch', '/tmp/over'));
      return ok(await asking).split('\n');
    },
  };
}
