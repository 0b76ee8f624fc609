/** Runs the model checker Spin on auction.pml. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { install } from '../packages.ts';

const MODEL = join(import.meta.dirname, 'auction.pml');

/**
 * Installs spin and the named compilers if they are missing. Returns the reason why Spin cannot run, or null.
 */
export async function setUpSpin(...compilers: Compiler[]): Promise<string | null> {
  return (await install(console.warn, ['spin', ...compilers])) ?? null;
}

export interface Found {
  states: number;
  /** promise that breaks, or null */
  broken: string | null;
  /** shortest way to the broken promise, such as `take 1`, `suspect 1 0` */
  steps: string[];
}

const exec = promisify(execFile);

/**
 * Kinds of search. breadth: finds the shortest way to a broken promise. depth: needs less memory. ends: depth
 * first, and also checks that no run goes round in circles. large: depth first with optimised code, for
 * millions of states. Compression (COLLAPSE) and partial order save nothing, since the only process uses
 * global variables.
 */
type Manner = 'breadth' | 'depth' | 'ends' | 'large';

type Compiler = 'tcc' | 'gcc';

// Use tcc, since gcc needs longer to compile than most searches take.
const MANNERS: Record<Manner, { compile: [Compiler, ...string[]]; run: string[] }> = {
  breadth: { compile: ['tcc', '-DSAFETY', '-DBFS'], run: ['-w22'] },
  depth: { compile: ['tcc', '-DSAFETY'], run: ['-w22'] },
  ends: { compile: ['tcc', '-DNP'], run: ['-w22', '-l'] },
  large: { compile: ['gcc', '-O2', '-DSAFETY'], run: ['-w25'] },
};

/** Searches all states of auction.pml with these switches. Throws if the search cannot be completed. */
export async function search(switches: string[], manner: Manner = 'depth'): Promise<Found> {
  const { compile, run: runFlags } = MANNERS[manner];
  const [compiler, ...options] = compile;
  const cwd = mkdtempSync(join(tmpdir(), 'shoal-spin-'));
  const flags = switches.map((name) => `-D${name}`);
  try {
    await exec('spin', [...flags, '-a', MODEL], { cwd });
    await exec(compiler, [...options, '-DMEMLIM=4000', '-w', '-o', 'pan', 'pan.c'], { cwd });
    const { stdout } = await exec('./pan', ['-m100000', ...runFlags], { cwd, maxBuffer: 2 ** 24 });
    const states = Number(stdout.match(/(\d+) states, stored/)?.[1] ?? 0);
    if (
      /max search depth too small|out of memory|Search not completed/.test(stdout) &&
      !/errors: 1/.test(stdout)
    )
      throw new Error(`the search of ${switches.join(' ')} was not completed: ${stdout.slice(0, 500)}`);
    if (!/errors: [1-9]/.test(stdout)) return { states, broken: null, steps: [] };
    return { states, ...(await trail(flags, cwd)) };
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

async function trail(flags: string[], cwd: string): Promise<{ broken: string; steps: string[] }> {
  // Ignore the exit code: spin fails here, since the trail ends with the broken promise.
  const { stdout } = await exec('spin', [...flags, '-k', 'auction.pml.trail', '-t', MODEL], { cwd }).catch(
    (err: { stdout?: string }) => ({ stdout: err.stdout ?? '' }),
  );
  const steps = [...stdout.matchAll(/STEP (.+)/g)].map(([, step = '']) => step.trim());
  return { broken: stdout.match(/BROKEN (\w+)/)?.[1] ?? 'ends', steps };
}
