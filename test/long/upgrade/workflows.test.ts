// The scripts and workflows that run on other people's machines pass shellcheck and actionlint.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { REPO } from '../../hosts/agent.ts';
import { condaProgram } from '../../hosts/conda.ts';
import { run } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';
import { REPOSITORY } from '../../releases.ts';
import { VERSION, workflowNamed } from './published.ts';

const shellcheck = condaProgram('shellcheck', '0.11.0');
const actionlint = condaProgram('actionlint', '1.7.12');
let ready = available();
if (ready.ok) ready = await shellcheck.fetch();
if (ready.ok) ready = await actionlint.fetch();
if (!ready.ok) console.warn(`left out: the linters, because ${ready.why}`);

const FOLDER = join(REPO, '.github/workflows');
const CLEAN = { code: 0, stdout: '', stderr: '' };

/** With the name of a real workflow, actionlint finds this repository and its action. */
const lint = (input: string) =>
  run([actionlint.path, '-shellcheck', shellcheck.path, '-stdin-filename', join(FOLDER, 'test.yml'), '-'], {
    input,
  });

describe.skipIf(!ready.ok)('the linters accept', () => {
  it.each(['cli/install/get.sh', 'cli/install/action.sh'])('%s', async (script) => {
    expect(await run([shellcheck.path, join(REPO, script)])).toEqual(CLEAN);
  });

  it.each(readdirSync(FOLDER))('%s', async (file) => {
    expect(await lint(readFileSync(join(FOLDER, file), 'utf8'))).toEqual(CLEAN);
  });

  it.each(['deploy', 'preview'])("the guide's workflow %s, with the inputs of action.yml", async (name) => {
    const workflow = workflowNamed(name).replace(`${REPOSITORY}@v${VERSION}`, './');
    expect(await lint(workflow)).toEqual(CLEAN);
    expect((await lint(workflow.replace('known-hosts:', 'known:'))).stdout).toContain('"known-hosts"');
  });
});
