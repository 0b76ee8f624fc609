/**
 * A stack with one domain for each seed, whose visitors pass through the agent's own count of its proxy's
 * log.
 */

import { createStatusTally } from '../../../agent/features/domains/answers.ts';
import { servingClaim } from '../../../protocol/auction/slots/slots.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { createRandom, randomBelow, randomFraction } from '../../../protocol/base/random.ts';
import { overallStatus } from '../../../protocol/views/overview/status.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from './releases.ts';
import { hostOf } from './scenario.ts';

/** `age` is that of the task in seconds, and `chance` is from 0 to 1. */
export type App = (request: { version: number; path: string; age: number; chance: number }) => {
  status: number;
  ms?: number;
  path?: string;
  method?: string;
  size?: number;
  location?: string;
};

export interface Site {
  domain: string;
  perSecond: number;
  app: App;
}

const PATHS = ['/', '/', '/orders/17', '/static/app.css'];

export function visitedSites(seed: number, sites: Site[], more: Partial<ServiceSpec> = {}) {
  const mesh = releaseMesh(2);
  const random = createRandom(seed);
  const counter = createStatusTally();
  const state = () => stateOf(hostOf(mesh, 1));
  const status = () => overallStatus(state());
  const inStack = { [STACK_LABEL]: 'shop' };

  function deploy(version: number, workerVersion = 1, behaviour = 'plain'): void {
    const Labels = { ...inStack, [DOMAINS_LABEL]: sites.map(({ domain }) => `http://${domain}`).join(', ') };
    const web = { ...service(`shop_web:${behaviour}_${version}`, 2), Labels, ...more };
    const worker = { ...service(`shop_worker:${workerVersion}`), Labels: inStack };
    release(mesh, hostOf(mesh, 1), [web, worker], undefined, 'shop');
  }

  function visitOnce(): void {
    const web = [...state().services.values()].find(({ name }) => name === 'shop_web')!;
    const tasks = web.slots.flatMap((slot) => servingClaim(state(), slot)?.body ?? []);
    for (const { domain, perSecond, app } of sites)
      for (let left = perSecond - randomFraction(random); left > 0; left--) {
        const task = tasks[randomBelow(random, tasks.length)];
        const path = PATHS[randomBelow(random, PATHS.length)]!;
        const version = Number(task?.image.split('_').at(-1));
        const age = (state().wall - (task?.since ?? 0)) / 1_000;
        const answer = task ? app({ version, path, age, chance: randomFraction(random) }) : { status: 502 };
        const waited = task ? (answer.ms ?? 300) * (0.5 + randomFraction(random)) : null;
        const line = { domain, method: 'GET', path, size: 100, ...answer, waited };
        counter.count({ ...line, hasHung: false }, mesh.world.now);
      }
    hostOf(mesh, 2).agent?.loop.post({ kind: 'requests', counts: counter.take() });
    runFor(mesh, 1_000);
  }

  function visit(seconds: number, look = (): void => undefined): void {
    for (let second = 0; second < seconds; second++) {
      visitOnce();
      look();
    }
  }

  deploy(1);
  runFor(mesh, 70_000);
  return { mesh, state, status, deploy, visit };
}
