/** A service loses no variable merely because this checkout lacks it, and no other deploy needs consent. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { decodeFileInput } from '../../agent/features/inputs/file-input.ts';
import type { DeployCommand } from '../../protocol/base/input.ts';
import { command, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { load, type Options } from '../unit/compose/load-text.ts';
import { hostOf, readyMesh } from '../unit/mesh/scenario.ts';

type Checkout = Pick<Options, 'env' | 'beside' | 'cwd'>;

/** `ci-1` and `ci-2` are two checkouts of one user. */
const userOf = (name: string): string => name.replace(/-\d$/, '');

function oneStack() {
  const mesh = readyMesh(1, {
    image: (name) => (name.startsWith('bad') ? { exitMs: 100, exitCode: 1 } : {}),
  });
  const host = hostOf(mesh, 1);
  /** Returns the text of the refusal, or null. */
  function deploy(file: string, checkout: Checkout, more: Partial<DeployCommand> = {}): string | null {
    const env = { LOGNAME: userOf(basename(dirname(checkout.cwd ?? ''))), ...checkout.env };
    const { services, project, files } = load(file, { ...checkout, env, isUnprintable: true });
    const stored = files.map(decodeFileInput);
    const answer = command(mesh, host, {
      command: 'deploy',
      stack: 'st',
      services,
      project,
      files: stored,
      ...more,
    });
    runFor(mesh, 2_000);
    if (answer.result?.ok) return null;
    expect(answer.result?.failure.kind).toBe('unconfirmed');
    return answer.result?.failure.message ?? '';
  }
  const specs = () => [...stateOf(host).services.values()].map(({ spec }) => spec);
  return { mesh, deploy, specs };
}

const web = (keys: string, top = '', image = 'web'): string =>
  `{services: {web: {image: "${image}", ${keys}}, other: {image: other}}, ${top}}`;

/** The ways in which the variable KEY reaches a service. */
const USES: Record<string, { file: (image: string) => string; beside?: Record<string, string> }> = {
  value: { file: (image) => web('environment: {A: "${KEY}"}', '', image) },
  list: { file: (image) => web('environment: ["A=$KEY"]', '', image) },
  name: { file: (image) => web('environment: [KEY]', '', image) },
  default: { file: (image) => web('environment: {A: "${KEY:-example}"}', '', image) },
  url: { file: (image) => web('environment: {A: "db://me:${KEY}@db/shop"}', '', image) },
  'env file': { file: (image) => web('env_file: a.env', '', image), beside: { 'a.env': 'A=x${KEY}' } },
  'name in an env file': { file: (image) => web('env_file: a.env', '', image), beside: { 'a.env': 'KEY' } },
  command: { file: (image) => web('command: "serve --key=${KEY}"', '', image) },
  label: { file: (image) => web('deploy: {labels: {a: "${KEY:-none}"}}', '', image) },
  config: { file: (image) => web('configs: [c]', 'configs: {c: {content: "key=${KEY}"}}', image) },
  '.env': { file: (image) => web('environment: [URL]', '', image), beside: { '.env': 'URL=db://${KEY}@db' } },
};

it('a deploy needs consent exactly if it lacks a variable that the running version had', async () => {
  const step = fc.record({
    value: fc.constantFrom(undefined, undefined, '', 'one', 'two'),
    image: fc.constantFrom('web:1', 'web:2'),
    confirm: fc.constantFrom(undefined, undefined, 'all'),
  });
  const uses = fc.constantFrom(...Object.values(USES));
  const law = fc.property(uses, fc.array(step, { minLength: 2, maxLength: 5 }), ({ file, beside }, steps) => {
    const { deploy, specs } = oneStack();
    let running: string | undefined;
    for (const { value, image, confirm } of steps) {
      const before = specs();
      const refusal = deploy(
        file(image),
        { env: value === undefined ? {} : { KEY: value }, beside },
        { confirm },
      );
      const isLoss = Boolean(running) && value === undefined && !confirm;
      expect(refusal).toEqual(isLoss ? expect.stringMatching(/^st_web .*KEY.*`KEY=`/) : null);
      if (isLoss) expect(specs()).toEqual(before);
      else running = value;
    }
  });
  await fc.assert(law, { numRuns: 60 });
}, 120_000);

/** Makes a folder `project` for each name. */
function checkouts(file: string, kind: 'untracked' | 'tracked' | 'without git', names: string[]): string[] {
  const root = mkdtempSync(join(tmpdir(), 'shoal-checkouts-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  return names.map((name) => {
    const cwd = join(root, name, 'project');
    mkdirSync(cwd, { recursive: true });
    writeFileSync(join(cwd, file), '');
    if (kind === 'without git') return cwd;
    execFileSync('git', ['init', '-q'], { cwd });
    execFileSync('git', ['config', 'user.email', `${userOf(name)}@example.test`], { cwd });
    if (kind === 'tracked') execFileSync('git', ['add', file], { cwd });
    return cwd;
  });
}

it.each([
  ['a.env', 'untracked'],
  ['../a.env', 'untracked'],
  ['a.env', 'tracked'],
  ['a.env', 'without git'],
] as const)(
  'a line that leaves %s (%s) needs consent only if git does not share the file, and this copy did not have it at its last deploy',
  async (path, kind) => {
    const names = ['ann', 'ci-1', 'ci-2'];
    const folders = checkouts(path, kind, names);
    const step = fc.record({
      at: fc.constantFrom(...names.keys()),
      line: fc.constantFrom('', '', 'KEY=', 'KEY=one', 'KEY=two'),
      confirm: fc.constantFrom(undefined, undefined, 'all'),
    });
    const law = fc.property(fc.array(step, { minLength: 4, maxLength: 8 }), (steps) => {
      const { deploy, specs } = oneStack();
      let running = '';
      /** the copies that have deployed the line since it last came */
      const holders = new Set<string>();
      for (const { at, line, confirm } of steps) {
        const cwd = folders[at]!;
        const copy = userOf(names[at]!);
        const before = specs();
        const refusal = deploy(
          web(`env_file: ${path}`),
          { cwd, beside: { [path]: `A=1\n${line}` } },
          { confirm },
        );
        const losesLine = /=./.test(running) && line === '';
        const isLoss = losesLine && kind !== 'tracked' && !holders.has(copy) && !confirm;
        expect(refusal).toEqual(isLoss ? expect.stringMatching(/^st_web .*KEY.*a\.env.*`KEY=`/) : null);
        if (isLoss) expect(specs()).toEqual(before);
        else running = line;
        if (!isLoss && line === '') holders.clear();
        else if (!isLoss) holders.add(copy);
      }
    });
    await fc.assert(law, { numRuns: kind === 'tracked' ? 10 : 20 });
  },
  120_000,
);

it.each(['untracked', 'without git'] as const)(
  'a script with a new folder for each run may drop a line of the file that it writes: %s',
  (kind) => {
    const [first, second] = checkouts('a.env', kind, ['ci-1', 'ci-2']);
    const { deploy } = oneStack();
    deploy(web('env_file: a.env'), { cwd: first, beside: { 'a.env': 'A=1\nKEY=one' } });
    expect(deploy(web('env_file: a.env'), { cwd: second, beside: { 'a.env': 'A=2' } })).toBeNull();
  },
);

const [WHOLE, PARTIAL] = [{ 'a.env': 'A=1\nKEY=one' }, { 'a.env': 'A=1' }];

it.each(['untracked', 'without git'] as const)(
  'a person may delete a line of their own file, whoever has deployed since: %s',
  (kind) => {
    const [ann, bob, eve] = checkouts('a.env', kind, ['ann', 'bob', 'eve']);
    const { deploy } = oneStack();
    for (const cwd of [ann, bob]) deploy(web('env_file: a.env'), { cwd, beside: WHOLE });
    expect(deploy(web('env_file: a.env'), { cwd: eve, beside: PARTIAL })).toContain('would lose KEY');
    expect(deploy(web('env_file: a.env'), { cwd: ann, beside: PARTIAL })).toBeNull();
  },
);

it('all runs of a pipeline have one copy, without git too', () => {
  const [first, second, ann] = checkouts('a.env', 'without git', ['runner', 'other', 'ann']);
  const { deploy } = oneStack();
  const env = { CI: 'true' };
  deploy(web('env_file: a.env'), { cwd: first, env, beside: WHOLE });
  expect(deploy(web('env_file: a.env'), { cwd: ann, beside: PARTIAL })).toContain('would lose KEY');
  expect(deploy(web('env_file: a.env'), { cwd: second, env, beside: PARTIAL })).toBeNull();
});

it('a variable that has moved into the compose file may leave it', () => {
  const [ann, bob] = checkouts('a.env', 'without git', ['ann', 'bob']);
  const { deploy } = oneStack();
  deploy(web('env_file: a.env'), { cwd: bob, beside: WHOLE });
  deploy(web('env_file: a.env, environment: {KEY: one}'), { cwd: ann, beside: PARTIAL });
  expect(deploy(web('env_file: a.env'), { cwd: ann, beside: PARTIAL })).toBeNull();
});

it.each([
  ['a.env', expect.stringContaining('would lose KEY')],
  ['[{path: a.env, required: false}]', null],
])("another's empty file gives its variables up only if it is optional: %s", (file, refusal) => {
  const [ann, bob] = checkouts('a.env', 'untracked', ['ann', 'bob']);
  const { deploy } = oneStack();
  deploy(web(`env_file: ${file}`), { cwd: ann, beside: { 'a.env': 'KEY=one' } });
  expect(deploy(web(`env_file: ${file}`), { cwd: bob, beside: { 'a.env': '' } })).toEqual(refusal);
});

it('another checkout may edit the compose file, and two people at one path have two copies', () => {
  const [ann, bob] = checkouts('a.env', 'untracked', ['ann', 'bob']);
  const { deploy } = oneStack();
  deploy(web('env_file: a.env, environment: {B: b}'), { cwd: ann, beside: WHOLE });
  expect(deploy(web('env_file: a.env'), { cwd: bob, beside: WHOLE })).toBeNull();
  execFileSync('git', ['config', 'user.email', 'other@example.test'], { cwd: bob });
  expect(deploy(web('env_file: a.env'), { cwd: bob, beside: PARTIAL })).toContain('KEY');
  expect(deploy(web('environment: {A: "1"}'), { cwd: ann, beside: PARTIAL })).toBeNull();
});

const SET = { env: { KEY: 'hush' } };
const OPTIONAL = web('env_file: [{path: a.env, required: false}]');
const WITH_FILE = { beside: { 'a.env': 'A=1' } };

describe.each([
  ['this release', {}],
  ['0.8, which stored no names', { project: undefined }],
])('after a deploy of %s', (_, first) => {
  const inEnvironment = ['value', 'list', 'name', 'default', 'url', 'env file', 'name in an env file'];

  it.each(inEnvironment)(
    'the same checkout changes nothing, and one without the variable asks: %s',
    (name) => {
      const { file, beside } = USES[name]!;
      const [same, other] = [oneStack(), oneStack()];
      for (const { deploy } of [same, other]) deploy(file('web'), { ...SET, beside }, first);
      const before = same.specs();
      expect([same.deploy(file('web'), { ...SET, beside }), same.specs()]).toEqual([null, before]);
      expect(other.deploy(file('web'), { beside })).toMatch(/^(?!.*hush)st_web .*KEY/);
    },
  );

  it('an optional env file that is missing asks, and an empty one does not', () => {
    const { deploy } = oneStack();
    deploy(OPTIONAL, WITH_FILE, first);
    expect(deploy(OPTIONAL, {})).toMatch(/^st_web .*a\.env/);
    expect(deploy(OPTIONAL, { beside: { 'a.env': '' } })).toBeNull();
    expect(deploy(OPTIONAL, {})).toBeNull();
  });

  it.each<[string, string, Checkout, string]>([
    ['was never set', 'environment: {A: "x${KEY}"}', {}, 'environment: {A: "y${KEY}", B: "${B:-1}"}'],
    ['has left the file', 'environment: {A: "${KEY}"}', SET, 'environment: {B: b}'],
    ['is now written out', 'environment: {A: "${KEY}"}', SET, 'environment: {A: ""}'],
    ['had its default', 'environment: {A: "${KEY:-hush}"}', SET, 'environment: {A: "${KEY:-hush}", B: b}'],
    ['became its default', 'environment: {A: "${KEY}"}', SET, 'environment: {A: "${KEY:-hush}"}'],
  ])('a variable that %s needs no consent', (_, keys, checkout, edited) => {
    const { deploy } = oneStack();
    deploy(web(keys), checkout, first);
    expect(deploy(web(edited), {})).toBeNull();
  });

  it('a value that has moved from the file into a variable is not emptied', () => {
    const { deploy } = oneStack();
    deploy(web('environment: {A: hush}'), {}, first);
    expect(deploy(web('environment: {A: "${KEY}"}'), {})).toContain('KEY');
  });
});

it('an edited default needs no consent', () => {
  const { deploy } = oneStack();
  deploy(web('environment: {A: "${KEY:-1}"}'), {});
  expect(deploy(web('environment: {A: "${KEY:-2}"}'), {})).toBeNull();
});

it('a deploy that was undone has not given its variable up', () => {
  const { mesh, deploy, specs } = oneStack();
  const { file } = USES['command']!;
  deploy(file('web'), SET);
  runFor(mesh, 60_000);
  const before = specs();
  deploy(file('bad'), { env: { KEY: '' } });
  runFor(mesh, 120_000);
  expect(specs()).toEqual(before);
  expect(deploy(file('web'), {})).toContain('KEY');
});

it('a client that does not list its variables cannot empty one unasked', () => {
  const { deploy } = oneStack();
  const { file } = USES['value']!;
  deploy(file('web'), SET);
  expect(deploy(file('web'), {}, { project: {} })).toMatch(/^st_web .* A\b/);
});
