/**
 * A stack of nginx, an app, a worker, a migration and a database, with a visitor who sends one request a
 * second.
 */

import { createStatusTally } from '../../../agent/features/domains/answers.ts';
import { servingClaim } from '../../../protocol/auction/slots/slots.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  DEPENDS_ON_LABEL,
  DOMAINS_LABEL,
  LISTEN_PORTS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import type { State } from '../../../protocol/base/state.ts';
import { pairSpecsWithResults } from '../../../protocol/base/wait/standing.ts';
import { createDeployWait } from '../../../protocol/base/wait/waiting.ts';
import { overallStatus } from '../../../protocol/views/overview/status.ts';
import type { ImageModel } from '../../../sim/engine/engine.ts';
import { alive, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { lookAt } from './deploy-and-wait.ts';
import { release, releaseMesh } from './releases.ts';
import { hostOf } from './scenario.ts';

/** The status of a request whose visitor has given up. */
export const HANGS = 0;

/** `chance` is a number from 0 to 99, and `seconds` is the age of the task. */
type Answer = (request: string, facts: { chance: number; seconds: number }) => number;

export interface Release {
  app?: Partial<ImageModel>;
  worker?: Partial<ImageModel>;
  migrate?: Partial<ImageModel>;
  answer?: Answer;
  port?: number;
  labels?: Record<string, string>;
  /** the version of the database */
  db?: number;
}

export const ORDER = 'POST /api/v1/orders';
export const REPORT = 'GET /report';
/** Eleven requests, so that each comes to every proxy in turn. */
const VISIT = [
  ORDER,
  'GET /',
  'GET /api/v1/orders',
  'GET /api/v1/cart',
  ORDER,
  'GET /',
  REPORT,
  'GET /api/v1/orders',
  'GET /items/',
  'POST /api/v1/cart',
  'GET /.env',
];

function specsOf(number: number, { port = 8000, labels, db = 1 }: Release): ServiceSpec[] {
  const spec = (name: string, tag: number, Labels: object = {}, Replicas = 1): ServiceSpec => ({
    Name: `shop_${name}`,
    Labels: { [STACK_LABEL]: 'shop', ...Labels },
    TaskTemplate: { ContainerSpec: { Image: `${name}:${tag}` } },
    Mode: { Replicated: { Replicas } },
  });
  const migrated = { [DEPENDS_ON_LABEL]: 'shop_migrate:service_completed_successfully' };
  const database = spec('db', db);
  database.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
  const migration = spec('migrate', number);
  migration.TaskTemplate.RestartPolicy = { Condition: 'none' };
  return [
    spec('nginx', 1, { [DOMAINS_LABEL]: 'http://shop.test', [DEPENDS_ON_LABEL]: 'shop_app:service_started' }),
    spec('app', number, { ...migrated, [LISTEN_PORTS_LABEL]: String(port), ...labels }, 2),
    spec('worker', number, migrated),
    migration,
    database,
  ];
}

export class Shop {
  readonly #releases: Release[] = [];
  readonly #random = createRandom(1);
  readonly #worked = new Set<string>();
  readonly #counter = createStatusTally();
  #second = 0;
  readonly mesh = releaseMesh(3, {
    range: parseAddressRange('10.208.0.0/21')!,
    image: (name) => this.#image(name),
  });
  /** when the latest release first crashed, or failed a request that has worked */
  firstFailureAt: number | undefined;

  constructor(first: Release = {}) {
    this.deploy(first);
    this.visit(80);
  }

  get state(): State {
    return stateOf(hostOf(this.mesh, 1));
  }

  get status() {
    return overallStatus(this.state, 'shop');
  }

  /** Returns true if the command would exit with 0. */
  deploy(next: Release): boolean {
    if (!this.#releases.includes(next)) this.#releases.push(next);
    const specs = specsOf(this.#releases.indexOf(next), next);
    const results = release(this.mesh, hostOf(this.mesh, 1), specs, undefined, 'shop');
    const judge = createDeployWait(pairSpecsWithResults(specs, results), { domains: 'all' });
    this.firstFailureAt = undefined;
    while (true) {
      const { standings, isOver } = judge(this.mesh.world.now, lookAt(this.state));
      if (isOver) return standings.every(({ isDone }) => isDone);
      this.visit(1);
    }
  }

  /** Sends requests for that long, or until the condition holds. */
  visit(seconds: number, until = (): boolean => false): void {
    for (let second = 0; second < seconds && !until(); second++) {
      this.#request();
      runFor(this.mesh, 1_000);
    }
  }

  #image(image: string): Partial<ImageModel> {
    const [name, tag] = image.split(':');
    const { app, worker, migrate, port = 8000 } = this.#releases[Number(tag)] ?? {};
    if (name === 'app') return { listens: { ports: [port], afterMs: 1_000 }, ...app };
    if (name === 'migrate') return { exitMs: 2_000, ...migrate };
    return name === 'worker' ? { ...worker } : {};
  }

  #serving(name: string) {
    const service = [...this.state.services.values()].find((one) => one.name === `shop_${name}`);
    return service?.slots.flatMap((slot) => servingClaim(this.state, slot)?.body ?? []) ?? [];
  }

  #statusOf(request: string): number {
    const tasks = this.#serving('app');
    const task = tasks[randomBelow(this.#random, Math.max(1, tasks.length))];
    if (!task) return 502;
    if (this.#serving('db').length === 0 || request === 'GET /.env') return 500;
    const facts = { chance: randomBelow(this.#random, 100), seconds: (this.state.wall - task.since) / 1_000 };
    return this.#releases[Number(task.image.split(':')[1])]?.answer?.(request, facts) ?? 200;
  }

  #request(): void {
    this.#second += 1;
    const request = VISIT[this.#second % VISIT.length]!;
    const status = this.#statusOf(request);
    const failed = Number(status >= 500 || status === HANGS);
    const good = Number(status === 200);
    if (good) this.#worked.add(request);
    const hasWorked = this.#worked.has(request);
    const hasCrashed = [...this.#serving('app'), ...this.#serving('worker')].some(({ lastExit }) => lastExit);
    if ((failed && hasWorked) || hasCrashed) this.firstFailureAt ??= this.mesh.world.now;
    // Each item has a name of its own.
    const [method = '', path = ''] = request
      .replace('/items/', `/items/${'x'.repeat(this.#second % 97)}`)
      .split(' ');
    const hasHung = status === HANGS;
    const line = { domain: 'shop.test', method, path, status, waited: hasHung ? null : 5, hasHung };
    this.#counter.count(line, this.mesh.world.now);
    const proxies = alive(this.mesh);
    proxies[this.#second % proxies.length]?.agent?.loop.post({
      kind: 'requests',
      counts: this.#counter.take(),
    });
  }
}
