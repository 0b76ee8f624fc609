/**
 * Derives everything about a run from its seed: size of the mesh, network, faults and commands. It is printed
 * before the run.
 */
import { createRandom, hash32, randomBelow, randomFraction } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { FAULTS } from '../faults/index.ts';
import { ON_JOBS, ON_STANDBYS, ON_STORES, OPERATIONS } from '../workload/index.ts';
import { pick } from './event.ts';
import { BROKEN } from './rest.ts';

export interface Plan {
  seed: number;
  hosts: number;
  loss: number;
  jitterMs: Millis;
  isCoded: boolean;
  /** how long faults and commands go on */
  chaosMs: Millis;
  /** mean time between two commands and between two faults */
  commandEveryMs: Millis;
  faultEveryMs: Millis;
  faults: string[];
  /** hosts that begin with the previous version */
  older: string[];
  operations: string[];
  /** hosts that stay broken at the end, as `NAME HOW` (see rest.ts) */
  rest: string[];
  /** containers are on the overlay network, which has hardly more blocks than there are hosts */
  isFlat: boolean;
  /** hosts and tasks use memory and processors; absent in recordings that were made without */
  hasLoads?: boolean;
  /**
   * each of these numbers divides the core of one host, from h1 on; the work of further hosts takes no time
   */
  slowdowns?: number[];
  /** if not empty, the hosts differ, and these operations and faults happen besides the others */
  unlike?: string[];
  /** if not empty, a service follows its visitors, and these operations happen besides the others */
  scaling?: string[];
  /** hosts behind a router; no seed chooses this by itself */
  home?: string[];
}

/** The options of a caller. All the rest follows from the seed. */
export type PlanOptions = Partial<Omit<Plan, 'seed'>>;

/** Leaves out the upgrade unless there is an older host. Only in few runs does the whole mesh move. */
function possible(faults: string[], older: string[], moves: boolean): string[] {
  return faults.filter(
    (fault) => (fault !== 'upgrade' || older.length > 0) && (fault !== 'all-moved' || moves),
  );
}

/** These operations use random streams of their own, so that old seeds replay unchanged. */
const DATA = 'deploy-data';
const ORDER = 'deploy-order';
const REVOKE = 'revoke-host';
const NOTIFY = 'notify';
const RELEASE = 'deploy-release';
const AUTOSCALE = 'autoscale';
const STORES = Object.keys(ON_STORES);
const STANDBYS = Object.keys(ON_STANDBYS);
const JOBS = Object.keys(ON_JOBS);

/** Every fifth seed above this one has blocked links. Lower seeds replay unchanged. */
const BLOCKED_ABOVE = 1_000;
const BLOCKED = 'blocked-link';
/** A third of the seeds has hung disks, by a random stream of its own. */
const HUNG = 'disk-hung';
/** These faults hand out private addresses, which would put a second site behind NAT. */
const READDRESSING = ['address', 'all-moved', 'twin'];
const NEEDS = 'deploy-needs';
const LOOKS = 'looks-lost';
const USUAL_FAULTS = Object.keys(FAULTS).filter((name) => ![BLOCKED, HUNG, LOOKS].includes(name));

/**
 * Chooses a random share of the kinds of faults or operations. If each run had all kinds, they would mask one
 * another.
 */
const someOf = (random: { seed: number }, names: string[], share: number): string[] =>
  names.filter(() => randomFraction(random) < share);

/**
 * The longest time that a seed chooses for itself. Longer runs have as many faults and commands, but further
 * apart, so that slow processes finish in between.
 */
const MAX_MS = 300_000;
const MIN_MS = 20_000;

/** In a quarter of the seeds work takes time, by a random stream of its own. */
function slowdownsOf(seed: number, hosts: number): number[] {
  const random = createRandom(hash32(`speeds of ${seed}`));
  if (randomBelow(random, 4) !== 0) return [];
  return Array.from({ length: hosts }, () => pick(random, [1, 2, 4, 8, 12]));
}

/**
 * In a quarter of the seeds the hosts differ, by a random stream of its own, unless the caller chooses what
 * happens.
 */
function unlikeOf(seed: number, { operations, faults }: PlanOptions): string[] {
  const random = createRandom(hash32(`machines of ${seed}`));
  if (operations || faults || randomBelow(random, 4) !== 0) return [];
  return [NEEDS, NEEDS, NEEDS, NEEDS, 'join', LOOKS];
}

/**
 * A sixth of the seeds with equal hosts has failing releases, by a random stream of its own, unless the
 * caller chooses what happens.
 */
function hasReleases(seed: number, options: PlanOptions): boolean {
  if (options.operations || options.faults || options.unlike || unlikeOf(seed, options).length > 0)
    return false;
  return randomBelow(createRandom(hash32(`releases of ${seed}`)), 6) === 0;
}

/**
 * A sixth of the seeds has an autoscaled service, by a random stream of its own, unless the caller chooses
 * what happens.
 */
function scalingOf(seed: number, { operations, faults }: PlanOptions): string[] {
  const random = createRandom(hash32(`visitors of ${seed}`));
  return operations || faults || randomBelow(random, 6) !== 0 ? [] : [AUTOSCALE];
}

export function planOf(seed: number, options: PlanOptions = {}): Plan {
  const random = createRandom(seed * 2_654_435_761);
  const hosts = options.hosts ?? 1 + randomBelow(random, 7);
  const names = Array.from({ length: hosts }, (_, i) => `h${i + 1}`);
  const usual = Object.keys(OPERATIONS).filter(
    (name) =>
      ![DATA, NEEDS, ORDER, REVOKE, NOTIFY, RELEASE, AUTOSCALE, ...STORES, ...JOBS, ...STANDBYS].includes(
        name,
      ),
  );
  const operations = someOf(random, usual, 0.7);
  const volumes = createRandom(hash32(`volumes of ${seed}`));
  const orders = createRandom(hash32(`orders of ${seed}`));
  const stores = createRandom(hash32(`stores of ${seed}`));
  const revocations = createRandom(hash32(`revocations of ${seed}`));
  const jobs = createRandom(hash32(`jobs of ${seed}`));
  const targets = createRandom(hash32(`targets of ${seed}`));
  const standbys = createRandom(hash32(`standbys of ${seed}`));
  const hangs = createRandom(hash32(`hangs of ${seed}`));
  const ways = createRandom(hash32(`ways of ${seed}`));
  const versions = createRandom(hash32(`versions of ${seed}`));
  const older = randomBelow(versions, 4) === 0 && !options.home ? someOf(versions, names, 0.5) : [];
  const moves = randomBelow(versions, 3) === 0;
  const spread = Math.max(1, (options.chaosMs ?? 0) / MAX_MS);
  const rest = randomBelow(random, 3) === 0 ? someOf(random, names, randomFraction(random) * 0.8) : [];
  return {
    seed,
    hosts,
    loss: randomBelow(random, 3) === 0 ? randomFraction(random) * 0.1 : 0,
    jitterMs: 0.1 + randomFraction(random) ** 4 * 60,
    isCoded: seed % 16 === 0,
    chaosMs: MIN_MS + Math.round(randomFraction(random) ** 3 * (MAX_MS - MIN_MS)),
    commandEveryMs: (1_000 + randomBelow(random, 8_000)) * spread,
    faultEveryMs: (2_000 + randomBelow(random, 15_000)) * spread,
    faults: [
      ...possible(someOf(random, USUAL_FAULTS, 0.5), older, moves).filter(
        (fault) => !options.home || !READDRESSING.includes(fault),
      ),
      ...(seed > BLOCKED_ABOVE && seed % 5 === 0 ? [BLOCKED] : []),
      ...(randomBelow(hangs, 3) === 0 ? [HUNG] : []),
    ],
    older,
    operations: [
      ...operations,
      // A run without any deploy would test nothing.
      ...(operations.includes('deploy') ? [] : ['deploy']),
      ...(randomBelow(volumes, 3) === 0 ? [DATA] : []),
      ...(randomBelow(orders, 6) === 0 ? [ORDER] : []),
      ...(randomBelow(stores, 3) === 0 ? STORES : []),
      ...(randomBelow(revocations, 5) === 0 ? [REVOKE] : []),
      ...(randomBelow(targets, 4) === 0 ? [NOTIFY] : []),
      ...(randomBelow(jobs, 4) === 0 ? JOBS : []),
      // Each of these comes twice, since a failover needs several of them in a row.
      ...(hosts > 1 && randomBelow(standbys, 4) === 0 ? [...STANDBYS, ...STANDBYS] : []),
      ...(hasReleases(seed, options) ? [RELEASE, RELEASE, RELEASE, RELEASE] : []),
    ],
    rest: (rest.length < hosts ? rest : rest.slice(1)).map((name) => `${name} ${pick(ways, BROKEN)}`),
    // Ports on every host and networks exist only on the overlay network.
    isFlat: hasReleases(seed, options),
    hasLoads: true,
    slowdowns: slowdownsOf(seed, hosts),
    unlike: unlikeOf(seed, options),
    scaling: scalingOf(seed, options),
    ...options,
  };
}
