/**
 * `npm run sim:planted` plants each bug into a copy and plays seeds until an invariant breaks. `--scenarios`
 * also tries the named scenarios if no seed finds the bug; `--write` updates the table.
 */
import { parseArgs } from 'node:util';
import { invariantOf } from '../run/verdict.ts';
import { type Bug, readBugs } from './bugs.ts';
import { applyPatch, copyTree, removeCopy } from './copy.ts';
import { type Attempt, hunt, huntUnder, type Noise, noiseOf } from './hunt.ts';
import { failingScenarios } from './scenarios.ts';
import { type Finding, writeTable } from './table.ts';

const SCENARIOS_NAMED = 2;

const USAGE = 'npm run sim:planted -- [NAME...] [--seeds 60] [--starts 3] [--jobs 2] [--scenarios] [--write]';

/** Ends the process with one line and the usage if an argument is wrong. */
function given<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n${USAGE}\n`);
    process.exit(2);
  }
}

const { values, positionals } = given(() =>
  parseArgs({
    allowPositionals: true,
    options: {
      seeds: { type: 'string', default: '60' },
      starts: { type: 'string', default: '3' },
      jobs: { type: 'string', default: '2' },
      scenarios: { type: 'boolean', default: false },
      write: { type: 'boolean', default: false },
    },
  }),
);
const bugs = given(() => readBugs(positionals));
const [seeds, starts, jobs] = [Number(values.seeds), Number(values.starts), Number(values.jobs)];

const median = (numbers: number[]): number =>
  numbers.sort((a, b) => a - b)[Math.floor((numbers.length - 1) / 2)] ?? 0;

/**
 * Looks for one bug. If the first start finds nothing, the scenarios are tried instead of further starts,
 * which would take as long.
 */
async function examine(bug: Bug, clean: string, noise: Noise): Promise<Finding> {
  // All copies are of the same moment, even if the tree changes meanwhile.
  const copy = copyTree(clean);
  try {
    applyPatch(copy, bug.file);
    if (bug.law) {
      const failed = await failingScenarios(copy, clean, [bug.law]);
      return { bug, medianSeeds: null, attempts: 0, hits: 0, by: failed.slice(0, SCENARIOS_NAMED) };
    }
    const attempts: Attempt[] = [];
    for (let start = 0; start < starts; start++) {
      attempts.push(
        bug.plan
          ? await huntUnder(bug.plan, [copy, clean], start, seeds)
          : await hunt(copy, start, seeds, noise),
      );
      if (attempts.every(({ caught }) => caught === null)) break;
    }
    const caught = attempts.flatMap((attempt) => attempt.caught ?? []);
    const by = [...new Set(caught.map(({ fault }) => invariantOf(fault)))];
    const scenarios = caught.length === 0 && values.scenarios ? await failingScenarios(copy, clean) : [];
    const isMostly = caught.length * 2 > attempts.length;
    return {
      bug,
      medianSeeds: isMostly ? median(attempts.map(({ played }) => played)) : null,
      attempts: attempts.length,
      hits: caught.length,
      by: [...by, ...scenarios.slice(0, SCENARIOS_NAMED).map((name) => `scenario ${name}`)],
    };
  } finally {
    removeCopy(copy);
  }
}

async function examineAll(bugs: Bug[], clean: string, noise: Noise): Promise<Finding[]> {
  const waiting = [...bugs];
  const findings: Finding[] = [];
  const work = async (): Promise<void> => {
    for (let bug = waiting.shift(); bug; bug = waiting.shift()) {
      const finding = await examine(bug, clean, noise);
      findings.push(finding);
      const seedsText = finding.medianSeeds === null ? 'no seed' : `${finding.medianSeeds} seeds`;
      console.log(
        `${findings.length}/${bugs.length} ${bug.name}: ${seedsText}, ${finding.by.join('; ') || 'NOT CAUGHT'}`,
      );
      if (values.write) writeTable([finding]);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  return findings;
}

const clean = copyTree();
try {
  const noise = await noiseOf(clean, bugs.some(({ plan, law }) => !plan && !law) ? starts : 0, seeds);
  console.log(
    `bad without any planted bug: seeds ${noise.seeds.join() || 'none'}; too often: ${noise.invariants.join(', ') || 'nothing'}`,
  );
  const findings = await examineAll(bugs, clean, noise);
  const missed = findings.filter(({ by }) => by.length === 0).map(({ bug }) => bug.name);
  console.log(
    `${findings.length} planted bugs, ${missed.length} not caught${missed.map((name) => ` ${name}`).join()}`,
  );
  process.exitCode = missed.length > 0 ? 1 : 0;
} finally {
  removeCopy(clean);
}
