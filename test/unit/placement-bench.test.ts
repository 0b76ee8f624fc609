import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it, vi } from 'vitest';
import { createFigures } from '../bench/figures.ts';
import { bestFit, bestScore } from '../bench/placement/central.ts';
import { readTasks, SEEDED_HOSTS, seededTasks } from '../bench/placement/list.ts';
import { auction, meshOf } from '../bench/placement/simulated.ts';
import { InputError, readTable } from '../bench/placement/table.ts';

const folder = mkdtempSync(join(tmpdir(), 'shoal-list-'));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

function tasksIn(text: string | Buffer) {
  vi.stubEnv('INIT_CWD', folder);
  writeFileSync(join(folder, 'list.csv'), text);
  return readTasks('list.csv');
}

const HEADER = 'name,cpu_milli,memory_mib,arrive_s,leave_s\n';

it.each([
  `${HEADER}a,500,1024,1.5,\n`,
  'Tasks of May\r\n\r\nLeave_s;Name;note;CPU milli;memory_mib;arrive_s\r\n;"a;b";;500;1 024;1,5\r\n;;;;;\r\n',
  `\uFEFF${HEADER}a,500,1024,1.5`.replaceAll(',', '\t'),
])('reads a list as people save it, from the folder of the caller: %j', (text) => {
  expect(tasksIn(text)).toEqual([
    { cpuMilli: 500, memoryMib: 1024, arriveS: 1.5, leaveS: Number.POSITIVE_INFINITY },
  ]);
});

it.each([
  ['name,cpu_milli,arrive_s,leave_s\n', 'list.csv: line 1: there is no column memory_mib'],
  [`${HEADER}\na,-1,1,0,`, 'list.csv: line 3, cpu_milli: expected a number'],
  [`${HEADER}a,"1,000",1,0,`, "'1,000' may be a fraction or thousands"],
  [`${HEADER}a,1,1,5,4`, 'line 2: leave_s is before arrive_s'],
  [`${HEADER}"a,1,1,5,6`, 'line 2: a quote is not closed'],
])('refuses %j', (text, message) => {
  expect(() => tasksIn(text)).toThrow(message);
});

it('reads quoted cells back as they were, and fails on other text only with a message', async () => {
  const cell = fc.string({ unit: fc.constantFrom(...'x1,;"\n ') });
  const law = fc.property(cell, cell, (a, b) => {
    const quoted = [`x${a}x`, b].map((text) => `"${text.replaceAll('"', '""')}"`).join();
    expect(readTable(`a,b\n${quoted}\n`, ['b', 'a']).rows[0]?.cells).toEqual([b.trim(), `x${a}x`]);
    try {
      readTable(`a,b\n${a}${b}`, ['a']);
    } catch (error) {
      expect(error).toBeInstanceOf(InputError);
    }
  });
  await fc.assert(law, { seed: 1 });
});

const HOSTS = {
  similar: SEEDED_HOSTS,
  'very different': [2, 2, 2, 2, 4, 4, 4, 4, 8, 8, 16, 32, 64, 64].map((cpus) => ({
    cpuMilli: cpus * 1_000,
    memoryMib: cpus * 4_096,
  })),
};

it.each([1, 2, 3].flatMap((seed) => Object.entries(HOSTS).map((kind) => [seed, ...kind] as const)))(
  'leaves at most a point more unplaced than best-fit, with the worst host within a tenth of the mean: list %i, hosts of %s sizes',
  (seed, _kind, hosts) => {
    const tasks = seededTasks(hosts, seed);
    const ours = bestScore(hosts, tasks);
    expect(ours.unplaced() - bestFit(hosts, tasks).unplaced()).toBeLessThanOrEqual(1);
    const figures = new Map<string, number | 'never'>();
    ours.report('ours', { ...createFigures(), add: (name, _unit, value) => figures.set(name, value) });
    expect(figures.get('placement.ours.worst-over-mean')).toBeLessThanOrEqual(10);
  },
);

it('keeps room for a large task in a crowded mesh of real cores, and drops one that fits nowhere (rule C44)', () => {
  const hosts = Array(2).fill({ cpuMilli: 10_000, memoryMib: 10_000 });
  // Spread evenly, the two small tasks would leave 2,000 on each host.
  const tasks = [7_000, 7_000, 1_000, 1_000, 3_000, 2_000].map((size, at) => ({
    cpuMilli: size,
    memoryMib: size,
    arriveS: 3_600 * at,
    leaveS: Number.POSITIVE_INFINITY,
  }));
  const { used } = auction(meshOf(hosts, 1, 5), hosts, tasks, createFigures());
  expect(used.map(({ cpuMilli }) => cpuMilli).sort((a, b) => a - b)).toEqual([9_000, 10_000]);
});
