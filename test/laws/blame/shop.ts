/**
 * A shop whose visitors take the real way: the proxy's upstreams in turn, the kernel's plan, a container, and
 * the agent's count of the proxy's log.
 */

import { createStatusTally } from '../../../agent/features/domains/answers.ts';
import { dialsOf } from '../../../agent/features/domains/proxy/upstream.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL, PROXY_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { createRandom, randomBelow, randomFraction } from '../../../protocol/base/random.ts';
import { proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { infoOf, release, releaseMesh } from '../../unit/mesh/releases.ts';
import { hostOf } from '../../unit/mesh/scenario.ts';
import { tasksAround } from '../whole/clients.ts';

export interface Setup {
  seed: number;
  replicas: number;
  perSecond: number;
  isSticky?: boolean;
  stopsFirst?: boolean;
  rollsBack?: boolean;
  /** a service without a domain is updated together with `web` */
  hasWorker?: boolean;
  /** the domain leads to `front`, which passes each request on to `web` */
  hasFront?: boolean;
  /** the proxy dials the tasks themselves, as it does with the process engine too */
  lacksOverlay?: boolean;
  /** the log names no upstream, as in 0.8, so the host can only compare all answers with the earlier ones */
  isBlind?: boolean;
  /** how long a task takes to fail a request */
  errorMs?: number;
}

export interface Visit {
  /** counts from the shop's opening */
  second: number;
  /** the release of `web` that answered; null if none did */
  version: number | null;
  hasFailed: boolean;
}

const DOMAIN = 'shop.test';

function specsOf(setup: Setup, version: number): ServiceSpec[] {
  const service = (name: string, tag: number, Replicas: number): ServiceSpec => ({
    Name: `s_${name}`,
    TaskTemplate: { ContainerSpec: { Image: `${name}:${tag}` } },
    Mode: { Replicated: { Replicas } },
  });
  const web = service('web', version, setup.replicas);
  web.UpdateConfig = {
    FailureAction: setup.rollsBack ? 'rollback' : 'pause',
    Order: setup.stopsFirst ? 'stop-first' : 'start-first',
  };
  const entry = setup.hasFront ? service('front', 1, 1) : web;
  entry.Labels = { [DOMAINS_LABEL]: `http://${DOMAIN}:80` };
  if (setup.isSticky) entry.Labels[PROXY_OPTIONS_LABEL] = 'sticky';
  const worker = service('worker', version, 1);
  worker.UpdateConfig = { FailureAction: 'pause', Order: 'start-first' };
  return [...new Set([entry, web]), ...(setup.hasWorker ? [worker] : [])];
}

export class Shop {
  readonly mesh;
  readonly visits: Visit[] = [];
  /** the share of its requests that each release of `web` fails from now on */
  readonly flaws = new Map<number, number>();
  second = 0;
  readonly #setup: Setup;
  readonly #random;
  readonly #tally = createStatusTally();
  readonly #turns = new Map<string, number>();
  #open: { upstream: string; status: number; beganAt: number; endsAt: number }[] = [];

  constructor(setup: Setup) {
    this.#setup = setup;
    this.#random = createRandom(setup.seed);
    this.mesh = releaseMesh(setup.lacksOverlay ? 1 : 2, {
      seed: setup.seed,
      image: () => ({ listens: { ports: [80], afterMs: 300 } }),
      ...(!setup.lacksOverlay && { range: parseAddressRange('10.208.0.0/12')! }),
    });
    this.deploy(1);
    runFor(this.mesh, 15_000);
    this.visit(30);
  }

  get #host() {
    return hostOf(this.mesh, 1);
  }

  deploy(version: number): void {
    release(this.mesh, this.#host, specsOf(this.#setup, version), undefined, 's');
  }

  /** Names the services whose update has failed. */
  blamed(): string[] {
    return ['web', 'worker'].filter((name) => {
      const info = infoOf(this.mesh, `s_${name}`);
      return info?.wentBack || info?.update === 'paused';
    });
  }

  isUpdating(): boolean {
    return ['s_web', 's_worker'].some((name) => infoOf(this.mesh, name)?.update === 'updating');
  }

  /** `before` is called ahead of each request, with the release that will answer it. */
  visit(seconds: number, before?: (version: number) => void): void {
    for (const end = this.second + seconds; this.second < end; this.second++) {
      const { perSecond } = this.#setup;
      const steps = Math.min(perSecond, 2);
      for (let step = 0; step < steps; step++) {
        const dials = this.#dials();
        for (let left = perSecond / steps; left > 0; left--) this.#request(dials, before);
        runFor(this.mesh, 1_000 / steps);
      }
      this.#report();
    }
  }

  #next<T>(name: string, choices: readonly T[]): T | undefined {
    const turn = this.#turns.get(name) ?? 0;
    this.#turns.set(name, turn + 1);
    return choices[turn % choices.length];
  }

  #dials(): string[] {
    const to = proxyPlan(stateOf(this.#host))?.sites[0]?.routes[0]?.to;
    if (!to || !('prefix' in to || 'slots' in to || 'endpoints' in to)) return [];
    return dialsOf(to, false).map((dial) => dial.replace('{second}', String(this.second % 10)));
  }

  /** Returns the address of the container to which the kernel leads a connection. */
  #follow(upstream: string): string | undefined {
    const [address = '', port] = upstream.split(':');
    const backends = this.#host.agent!.process.ports.backends ?? [];
    const backend = backends.find(({ prefix }) => prefix === address.slice(0, -1));
    if (!backend) return address;
    const { to } = backend.shares?.find(({ ports }) => ports.includes(Number(port))) ?? backend;
    return this.#next(to.join(), to);
  }

  #behindFront(): string | undefined {
    const web = [...this.#host.agent!.process.zone.services.values()].find(({ name }) => name === 'web');
    const { translations = [] } = this.#host.net.plan ?? {};
    const addresses = web?.tasks.map(({ containerAddress }) => containerAddress) ?? [];
    const { to = [] } = translations.find((one) => one.to.some((end) => addresses.includes(end))) ?? {};
    return to[randomBelow(this.#random, Math.max(1, to.length))];
  }

  #request(dials: string[], before?: (version: number) => void): void {
    const { isSticky, hasFront, errorMs = 0 } = this.#setup;
    const upstream = isSticky ? dials[randomBelow(this.#random, dials.length || 1)] : this.#next('', dials);
    const address = hasFront ? this.#behindFront() : upstream && this.#follow(upstream);
    const task = tasksAround(this.mesh, this.#host).find(({ seen }) => address && seen.address === address);
    const chance = randomFraction(this.#random);
    if (!task || !upstream) {
      this.visits.push({ second: this.second, version: null, hasFailed: true });
      return;
    }
    const version = Number(task.plan.image.split(':')[1]);
    before?.(version);
    const hasFailed = chance < (this.flaws.get(version) ?? 0);
    this.visits.push({ second: this.second, version, hasFailed });
    const beganAt = this.mesh.world.now;
    const endsAt = beganAt + (hasFailed ? errorMs : 0);
    this.#open.push({ upstream, status: hasFailed ? 500 : 200, beganAt, endsAt });
  }

  #report(): void {
    const { now } = this.mesh.world;
    for (const { upstream, status, beganAt, endsAt } of this.#open.filter((one) => one.endsAt <= now)) {
      const line = { domain: DOMAIN, method: 'GET', path: '/', status, hasHung: false };
      const origin = this.#setup.isBlind ? undefined : { upstream, ageMs: now - beganAt };
      this.#tally.count({ ...line, waited: endsAt - beganAt, origin }, now);
    }
    this.#open = this.#open.filter(({ endsAt }) => endsAt > now);
    const [counts, answers] = [this.#tally.take(), this.#tally.takeAnswers()];
    this.#host.agent!.loop.post({ kind: 'requests', counts, answers });
  }
}
