/** Names stand in place of values, by where a value came from (rule C95). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  createMask,
  maskCommandOutput,
  maskOfClaim,
  maskStartError,
  storedLineMask,
} from '../../agent/drivers/engine/masking.ts';
import { withMaskedLastLines } from '../../agent/features/gather/with-masking.ts';
import { running } from '../../sim/engine/engine.ts';
import { deploy, runFor, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';

const variable = (name: string, value: string) => ({ name: `$${name}`, value, isSecret: false });
const secret = (value: string) => ({ name: '[secret key]', value, isSecret: true });

it('leaves no value in a text, however the values overlap', async () => {
  const word = fc.stringMatching(/^[ab.*]{8,12}$/);
  const law = fc.property(fc.array(word, { minLength: 1 }), fc.array(word), (values, others) => {
    const mask = createMask(values.map((value) => variable('X', value)));
    const masked = mask([...others, ...values, ...others].join(''));
    expect(values.filter((value) => masked.includes(value))).toEqual([]);
  });
  await fc.assert(law, { seed: 1 });
});

it.each([
  ['a short variable', variable('PORT', '80'), 'port 80', 'port 80'],
  ['an empty secret', secret('\n'), 'text', 'text'],
  ['a short secret', secret('app\n'), 'application: app', 'application: [secret key]'],
  ['the brackets of a secret', secret('{\n  "key": "abcdef"\n}'), '{ "key": "abcdef" }', '[secret key]'],
  ['a setting in a secret', secret('A=1\nKEY=long-value\n'), '1 long-value', '1 [secret key]'],
  ['a value in JSON', secret('{"password": "long-value"}'), 'password long-value', 'password [secret key]'],
  ['a decoded password', variable('DB', 'db://u:a%40b@host'), 'wrong: a@b', 'wrong: $DB'],
  ['text that only looks private', variable('A', 'something'), 'password=hunter2', 'password=hunter2'],
  ['a value that is a name', variable('LONG_NAME', '$LONG_NAME'), '$LONG_NAME', '$LONG_NAME'],
])('masks %s as expected', (_, value, text, masked) => expect(createMask([value])(text)).toBe(masked));

it.each(['lastLine', 'probe'] as const)('masks a %s before it shortens it', (key) => {
  const token = 'x'.repeat(400);
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const TaskTemplate = { ContainerSpec: { Image: 'web:1', Env: [`TOKEN=${token}`] } };
  deploy(mesh, host, serviceSpec('web', 1, { TaskTemplate }));
  runFor(mesh, 5_000);
  const container = { ...running(host.engine)[0]!, [key]: `invalid key: ${token} ${'y'.repeat(400)}` };
  const engine = { start: (report: (event: object) => void) => report({ event: 'changed', container }) };
  const reported: unknown[] = [];
  withMaskedLastLines(engine as never, { read: (query) => query(stateOf(host)) }).start((event) =>
    reported.push(event),
  );
  const shown = expect.stringMatching(/^invalid key: \$TOKEN y{80}…y{199}$/);
  expect(reported).toMatchObject([{ container: { [key]: shown } }]);
});

/** Starts one container, and returns its claim and name with the state of its host. */
function started(container: object, task: object = {}) {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const TaskTemplate = { ContainerSpec: { Image: 'web:1', ...container }, ...task };
  deploy(mesh, host, serviceSpec('web', 1, { TaskTemplate }));
  runFor(mesh, 5_000);
  return { ...running(host.engine)[0]!, state: stateOf(host) };
}

it.each([
  ['the program', ['gunicorn', 'shop:app'], 'gunicorn: not found'],
  ['the program of a script', ['sh', '-c', 'gunicorn shop:app'], 'sh: gunicorn: not found'],
  ['the words of a script', ['sh', '-c', 'echo "migration failed"; exit 1'], 'migration failed'],
  ['a flag', ['serve', '--no-such-flag', '--port', '8080'], 'unknown flag --no-such-flag at 8080'],
  ['the image', ['serve'], 'web:1 has failed'],
])('leaves %s in a stored line', (_, Args, line) => {
  const { state, claim } = started({ Args });
  expect(storedLineMask(state, claim)!(line)).toBe(line);
});

it('leaves paths and other arguments in the lines of a failed deploy, but not in a stored line', () => {
  const { state, claim } = started({
    Args: ['node', 'server.js', '--word', 'open-sesame'],
    Dir: '/usr/src/app',
  });
  const line = 'at /usr/src/app/server.js: open-sesame';
  expect(maskOfClaim(state, claim)!(line)).toBe('at /usr/src/app/server.js: [value of --word]');
  expect(storedLineMask(state, claim)!(line)).toBe('at [working directory]/[command]: [value of --word]');
});

it('masks a setting inside a variable', () => {
  const Env = ['CONN=Host=db;Password=open-sesame;Pool=5', 'JAVA_OPTS=-Xmx1g -Ddb.word=second-word'];
  const { state, claim } = started({ Env });
  expect(maskOfClaim(state, claim)!('open-sesame or second-word')).toBe('$CONN or $JAVA_OPTS');
});

it("masks the output of a backup's or drill's command, and gives none for an unknown container", () => {
  const { state, name } = started({ Env: ['DB=db://app:s3cret@db'] });
  const [command, output] = ['dump --word open-sesame', 's3cret and open-sesame are wrong'];
  expect(maskCommandOutput(state, name, [command], output)).toBe('$DB and [value of --word] are wrong');
  expect(maskCommandOutput(state, 'gone', [command], output)).toBe('');
});

it('masks the options of drivers in the error of a start, and leaves the paths', () => {
  const LogDriver = { Name: 'splunk', Options: { 'splunk-token': 'open-sesame' } };
  const { state, claim } = started({ Args: ['serve', '--data', '/srv/shop/data'] }, { LogDriver });
  const error = 'open-sesame is wrong, and /srv/shop/data is missing';
  expect(maskStartError(state, claim, error)).toBe('[log driver] is wrong, and /srv/shop/data is missing');
});
