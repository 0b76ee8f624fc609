// Runs a job of a workflow under bash, as GitHub's runner does. Of the actions it runs only this project's
// own.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Result, run } from '../../hosts/run.ts';
import { REPOSITORY } from '../../releases.ts';
import { VERSION } from './published.ts';

type Values = Record<string, string>;
interface Step {
  if?: string;
  uses?: string;
  run?: string;
  with?: Values;
  env?: Values;
}

/** `values` has the result of each expression, by its text. */
function evaluate(expression: string, values: Values): string {
  const value = values[expression];
  if (value === undefined) throw new Error(`the test has no value for ${expression}`);
  return value;
}

const filled = (texts: Values | undefined, values: Values, prefix = ''): Values =>
  Object.fromEntries(
    Object.entries(texts ?? {}).map(([name, text]) => [
      prefix + name,
      text.replace(/\$\{\{ (.*?) \}\}/g, (_, expression) => evaluate(expression, values)),
    ]),
  );

function scriptsOf(step: Step, values: Values): { script: string; env: Values }[] {
  if (step.if && evaluate(step.if, values) === 'false') return [];
  if (step.run) return [{ script: step.run, env: filled(step.env, values) }];
  if (step.uses?.startsWith('actions/checkout@')) return [];
  if (step.uses !== `${REPOSITORY}@v${VERSION}`) throw new Error(`${step.uses} is not this version's action`);
  const steps: Step[] = parse(readFileSync(join(REPO, 'action.yml'), 'utf8')).runs.steps;
  return steps.flatMap((inner) => scriptsOf(inner, { ...values, ...filled(step.with, values, 'inputs.') }));
}

/**
 * The runner empties its temporary folder, and kills the processes in whose environment it can read the job's
 * id.
 */
function endJob(folder: string): void {
  rmSync(folder, { recursive: true });
  for (const pid of readdirSync('/proc').filter(Number)) {
    const read = (name: string): string => tryOr('', () => readFileSync(`/proc/${pid}/${name}`, 'utf8'));
    // Only root can read the environment of an ssh agent, and a runner is not root.
    if (read('comm') === 'ssh-agent\n') continue;
    if (read('environ').includes(`RUNNER_TRACKING_ID=${folder}\0`))
      tryOr(false, () => process.kill(Number(pid), 'SIGKILL'));
  }
}

/** Runs the workflow's job `deploy` in `dir` up to its first failure, and returns all its output. */
export async function runJob(
  workflow: string,
  values: Values,
  dir: string,
  machine: Values,
): Promise<Result> {
  const job: { env?: Values; steps: Step[] } = parse(workflow).jobs.deploy;
  const RUNNER_TEMP = mkdtempSync(join(dir, 'job-'));
  const files = { GITHUB_ENV: join(RUNNER_TEMP, 'env'), GITHUB_PATH: join(RUNNER_TEMP, 'path') };
  for (const file of Object.values(files)) writeFileSync(file, '');
  const linesOf = (file: string) => readFileSync(file, 'utf8').split('\n').filter(Boolean);
  const exported = (): Values => Object.fromEntries(linesOf(files.GITHUB_ENV).map((line) => line.split('=')));
  const shared = { ...machine, ...files, ...filled(job.env, values), RUNNER_TEMP, GITHUB_ACTION_PATH: REPO };
  const all = { code: 0, stdout: '', stderr: '' };
  for (const step of job.steps.flatMap((one) => scriptsOf(one, values))) {
    const PATH = [...linesOf(files.GITHUB_PATH), machine.PATH].join(':');
    const env = { ...shared, ...exported(), ...step.env, PATH, RUNNER_TRACKING_ID: RUNNER_TEMP };
    const { code, stdout, stderr } = await run(['env', '-C', dir, 'bash', '-e', '-c', step.script], { env });
    all.code = code;
    all.stdout += stdout;
    all.stderr += stderr;
    if (code !== 0) break;
  }
  endJob(RUNNER_TEMP);
  console.info(all.stderr + all.stdout);
  return all;
}
