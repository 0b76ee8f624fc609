/** What scripts use of `shoal compose`, with real agents whose tasks are processes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { endAll, type Host, twoHosts } from './hosts.ts';
import { shoal } from './run.ts';

let first: Host;
beforeAll(async () => {
  [first] = await twoHosts();
});
afterAll(endAll);

const running = (script: string, more = {}) => ({ image: 'x', command: ['sh', '-c', script], ...more });
const db = running('exec sleep 1000', { restart: 'always' });

function project(name: string, services: object) {
  const cwd = join(first.dir, name);
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
  writeFileSync(join(cwd, '.env'), 'TARGET=of-env-file\n');
  return (line: string, env = {}) =>
    shoal(['compose', ...line.split(' ')], { socket: first.socket, cwd, env });
}

it.concurrent('`run -e NAME` looks in the shell, then in the env file, then in the service', async () => {
  const compose = project('env', { tool: running('echo $$TARGET', { environment: { TARGET: 'own' } }) });
  const line = 'run --no-TTY -i=false -e TARGET tool';
  expect((await compose(line, { TARGET: 'of-shell' })).out).toBe('of-shell\n');
  expect((await compose(line)).out).toBe('of-env-file\n');
  expect((await compose(line, { COMPOSE_DISABLE_ENV_FILE: '1' })).out).toBe('own\n');
}, 90_000);

it.concurrent('`run -v` mounts a volume that outlives the command', async () => {
  const compose = project('mount', {
    tool: running('echo x >> $${MOUNT_DATA:?}/rows; cat $$MOUNT_DATA/rows'),
  });
  expect(await compose('run -i=false -v rows:/data tool')).toMatchObject({ code: 0, out: 'x\n' });
  expect(await compose('run -i=false --volumes rows:/data tool')).toMatchObject({ code: 0, out: 'x\nx\n' });
  expect(await compose('run -v rows tool')).toMatchObject({
    code: 1,
    err: expect.stringContaining('--volume'),
  });
}, 90_000);

it.concurrent('`--exit-code-from` runs the tests once after their migration, and stops everything', async () => {
  const compose = project('ci', {
    db,
    schema: running('true', { depends_on: ['db'] }),
    tests: running('echo result $CODE; exit $CODE', {
      depends_on: { schema: { condition: 'service_completed_successfully' } },
    }),
  });
  for (const code of [0, 7, 7]) {
    const ran = await compose('up --exit-code-from tests', { CODE: String(code) });
    expect([ran.code, ran.out.match(/result \d/g)], ran.err).toEqual([code, [`result ${code}`]]);
    expect((await compose('ps -q')).out).toBe('');
  }
}, 120_000);

it.concurrent.each([
  ['exit', '--abort-on-container-exit db good', 0],
  ['failure', '--abort-on-container-failure', 5],
  ['no-failure', '--abort-on-container-failure good', 0],
  ['cut-off', '--exit-code-from db db good', 143],
  ['trapped', '--exit-code-from trapping trapping late', 9],
  ['unknown', '--exit-code-from typo', 2],
  ['detached', '-d --exit-code-from good', 2],
  ['nowhere', '--wait-timeout 1 --exit-code-from lost lost', 1],
])(
  '%s: `up %s` ends with %i',
  async (name, flags, code) => {
    const lost = running('true', {
      profiles: ['x'],
      deploy: { placement: { constraints: ['node.labels.a==b'] } },
    });
    const trapped = join(first.dir, name, 'trapped');
    const trapping = running(`trap "exit 9" TERM; touch ${trapped}; while :; do sleep 0.1; done`, {
      profiles: ['x'],
    });
    // It must not fail before the trap is set.
    const late = running(`until [ -e ${trapped} ]; do sleep 0.1; done; sleep 1; exit 5`, { profiles: ['x'] });
    const compose = project(name, {
      db,
      lost,
      trapping,
      late,
      good: running('true'),
      bad: running('sleep 1; exit 5'),
    });
    const ran = await compose(`up ${flags}`);
    expect(ran.code, ran.err).toBe(code);
  },
  90_000,
);
