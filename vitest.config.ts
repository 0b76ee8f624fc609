/**
 * One project per kind of test. `vitest run --project unit` needs nothing but Node. The others say in their
 * README or first lines what they need; where it is missing, their tests are skipped with a reason.
 */
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { SLOW_TOPICS, VM } from './test/topics.ts';

const CORES = availableParallelism();
/**
 * Limits that end a test that hangs. Each is many times what a test takes, so that a busy machine fails none.
 */
const TIMEOUTS = { testTimeout: 300_000, hookTimeout: 300_000, expect: { poll: { timeout: 60_000 } } };

/**
 * Files that start first, so that short ones fill the end of a run. Vitest starts the largest files of each
 * project first, but these take longer than their size suggests.
 */
const SLOW = /\/test\/(hosts\/|console\/|sim\/(rest|bank)\.|cli\/(demo|endings)\.|hostile\/)/;

class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isSlow = ({ moduleId }: TestSpecification): number => Number(SLOW.test(moduleId));
    return (await super.sort(files)).toSorted((a, b) => this.#longMs(b) - this.#longMs(a) || isSlow(b) - isSlow(a));
  }

  /** The time that a long file took at its last run, or else a guess by its topic. Other files have 0. */
  #longMs(file: TestSpecification): number {
    const topic = /\/test\/long\/([^/]+)\//.exec(file.moduleId)?.[1];
    if (topic === undefined) return 0;
    const guess = SLOW_TOPICS.includes(topic) ? 120_000 : 60_000;
    return this.ctx.cache.getTestSpecificationResult(file)?.duration || guess;
  }
}

/** Agents of tests watch new tasks for half a second. Tests of the watch itself give `--monitor`. */
const SHORT_WATCH = { SHOAL_MONITOR: '0.5' };

const project = (name: string, include: string[], over: object) => ({
  test: { name, include, setupFiles: ['test/seed.ts'], ...TIMEOUTS, env: SHORT_WATCH, ...over },
});

/**
 * Tests that compute: one file for each core. By default, vitest leaves one core free: half of a small
 * machine.
 */
const busy = { maxWorkers: CORES, sequence: { groupOrder: 0 } };
/**
 * Node loads the modules itself and keeps them from file to file, which takes half the time. Tests that
 * replace a module need vitest's own loader.
 */
const native = { isolate: false, experimental: { viteModuleRunner: false, nodeLoader: false } };
const MOCKING = [
  'test/laws/readiness.test.ts',
  'test/laws/early-pass.test.ts',
  'test/laws/bid-waits.test.ts',
  'test/laws/log-tail.test.ts',
  'test/unit/builds/deploys.test.ts',
  'test/unit/builds/package-cache.test.ts',
  'test/unit/mesh/control/overload.test.ts',
  'test/unit/network/dns-port.test.ts',
  'test/unit/network/hosts.test.ts',
  'test/unit/network/slow-tools.test.ts',
  'test/laws/determinism.test.ts',
  'test/laws/console-outcome.test.ts',
];
/** These tests replace Node's clocks and files, so they share their process with no other. */
const PROCEDURES = ['test/unit/procedures/*.test.ts'];
const UNIT = ['test/{unit,laws,style,script,docs}/**/*.test.ts', ...[...MOCKING, ...PROCEDURES].map((path) => `!${path}`)];
/**
 * Tests that wait for processes, engines and hosts. They mostly wait for timers, so it takes several to keep
 * the cores busy.
 */
const waiting = { maxWorkers: CORES + 4, sequence: { groupOrder: 1 } };
/**
 * Long tests wait much of their time, so three files keep two cores busy. Each raises several hosts, so no
 * machine runs more.
 */
const long = { setupFiles: ['test/seed.ts', 'test/cost.ts'], maxWorkers: 3, testTimeout: 1_800_000, hookTimeout: 1_800_000, sequence: { groupOrder: 2 } };
/** Emulated machines need all cores, and so do dozens of agents. */
const alone = { ...long, maxWorkers: 1, sequence: { groupOrder: 3 } };
const ALONE = [`test/long/${VM}/**/*.test.ts`, 'test/long/network/crowd.test.ts', 'test/long/failures/twenty.test.ts'];

export default defineConfig({
  test: {
    sequence: { sequencer: SlowestFirst },
    projects: [
      project('unit', UNIT, { ...busy, ...native }),
      project('mocking', MOCKING, busy),
      project('procedures', PROCEDURES, { ...busy, ...native, isolate: true }),
      project('model', ['test/model/**/*.test.ts'], { ...busy, ...native }),
      project('dns', ['test/dns/**/*.test.ts'], waiting),
      project('cli', ['test/cli/**/*.test.ts'], waiting),
      project('console', ['test/console/**/*.test.ts'], waiting),
      project('mesh', ['test/mesh/**/*.test.ts'], waiting),
      project('hostile', ['test/hostile/**/*.test.ts'], waiting),
      project('engine', ['test/engine/**/*.test.ts'], waiting),
      project('hosts', ['test/hosts/**/*.test.ts'], { ...waiting, testTimeout: 900_000, hookTimeout: 900_000 }),
      project('sim', ['test/sim/**/*.test.ts'], { ...busy, ...native, testTimeout: 900_000 }),
      project('long', ['test/long/*/**/*.test.ts'], { ...long, exclude: ALONE }),
      project('alone', ALONE, alone),
    ],
  },
});
