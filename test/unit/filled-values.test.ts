/** A variable's value is hidden wherever Compose has filled it in (rule C95). */

import { expect, it } from 'vitest';
import {
  maskCommandOutput,
  maskOfClaim,
  maskStartError,
  storedLineMask,
} from '../../agent/drivers/engine/masking.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { textsOfSettings } from '../../protocol/base/formats/filled.ts';
import { CLONE_OF_LABEL } from '../../protocol/base/formats/labels.ts';
import { FILLED_PLACES_GROUP } from '../../protocol/model/services/deploy-facts.ts';
import { filledValuesIn } from '../../protocol/model/services/filled-values.ts';
import { latestEntry } from '../../protocol/rows/records/table.ts';
import { running } from '../../sim/engine/engine.ts';
import { commandOk, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { load } from './compose/load-text.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';

const WORD = 'open-sesame';
const SCRIPT = { command: ['sh', '-c', 'echo $WORD | login'] };

function shop() {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const state = stateOf(host);
  const service = () => [...state.services.values()][0]!;
  function send(services: ServiceSpec[], more: object = {}) {
    commandOk(mesh, host, { command: 'deploy', stack: 'st', services, confirm: 'all', ...more });
    runFor(mesh, 20_000);
    return running(host.engine)[0]!;
  }
  const read = (web: object, env: Record<string, string> = { WORD }, top = {}, beside = {}) =>
    load(JSON.stringify({ services: { web: { image: 'web:1', ...web } }, ...top }), { env, beside });
  function sendFile({ services, project, files }: ReturnType<typeof read>, tellsVariables: boolean) {
    const given = files.map(({ kind, name, content = '' }) => {
      return { kind, name, bytes: new Uint8Array(Buffer.from(content, 'base64')), isFolder: false };
    });
    return send(services, { ...(tellsVariables && { project }), files: given });
  }
  const deploy = (...file: Parameters<typeof read>) => sendFile(read(...file), true);
  /** Like a restore, Docker's client or the command of 0.8. */
  const deployFilled = (...file: Parameters<typeof read>) => sendFile(read(...file), false);
  const shown = (line: string) => maskOfClaim(state, running(host.engine)[0]!.claim)!(line);
  const row = () => latestEntry(state.table, 'service', service().id, FILLED_PLACES_GROUP);
  return { state, service, read, send, deploy, deployFilled, shown, row };
}

it.each([
  ['a value in a script', SCRIPT, WORD, `login: ${WORD} is wrong`, 'login: $WORD is wrong'],
  ['a value of two words', { command: 'login $WORD' }, `admin ${WORD}`, `admin ${WORD}`, 'admin $WORD'],
  ['a value that loses its quotes', { command: 'login $WORD' }, `"${WORD}"`, WORD, '$WORD'],
  ['a short value', SCRIPT, 'debug', 'debug is on', 'debug is on'],
  [
    'the default of the file',
    { command: `serve \${WORD:-shop:application}` },
    '',
    'shop:application',
    'shop:application',
  ],
  ['the tag of the image', { image: 'web:$WORD' }, 'release-1', 'release-1', 'release-1'],
  ['a label that no container gets', { deploy: { labels: { a: 'b $WORD' } } }, WORD, WORD, WORD],
])('shows %s as expected', (_, web, value, line, expected) => {
  const { deploy, shown } = shop();
  deploy(web, { WORD: value });
  expect(shown(line)).toBe(expected);
});

it('hides a value that came through a line of .env', () => {
  const { deploy, shown } = shop();
  deploy({ command: 'login $LOGIN' }, { WORD }, {}, { '.env': 'LOGIN=admin/$WORD' });
  expect(shown(`admin/${WORD} or ${WORD}`)).toBe('$LOGIN or $WORD');
});

it('hides a value that is the whole of a config', () => {
  const { deploy, shown } = shop();
  deploy({ configs: ['login'] }, { WORD }, { configs: { login: { environment: 'WORD' } } });
  expect(shown(WORD)).toBe('$WORD');
});

it('keeps no hash of a secret', () => {
  const secrets = { one: { environment: 'WORD' }, two: { content: 'admin $WORD' } };
  const { project } = shop().read({ secrets: ['one', 'two'] }, { WORD }, { secrets });
  expect(project.variables?.['st_web']).not.toHaveProperty('filled');
});

it('comes to rest with more places than a row has room for', () => {
  const { deploy, row } = shop();
  const names = Array.from({ length: 50 }, (_, at) => `WORD_${at}`);
  const labels = Object.fromEntries(names.map((name) => [name, `${name} $${name}`]));
  const env = Object.fromEntries(names.map((name) => [name, WORD]));
  const { name } = deploy({ labels }, env);
  const first = row();
  expect(deploy({ labels }, env).name).toBe(name);
  expect(row()).toBe(first);
  expect(Object(first?.body.value).length).toSatisfy((count) => count > 500 && count < 2_500);
});

it('learns of a running service without replacing it, stores no value, and writes only changes', () => {
  const { read, send, deploy, shown, row } = shop();
  const { name } = send(read(SCRIPT).services);
  expect(deploy(SCRIPT).name).toBe(name);
  expect(shown(WORD)).toBe('$WORD');
  const first = row();
  deploy(SCRIPT);
  expect(row()).toBe(first);
  expect(JSON.stringify(first?.body)).not.toContain(WORD);
});

it('hides the value of an earlier version that returns, and in a clone', () => {
  const { state, service, read, send, deploy, shown } = shop();
  deploy(SCRIPT);
  deploy(SCRIPT, { WORD: 'second-word' });
  send(read(SCRIPT).services);
  expect(shown(WORD)).toBe('$WORD');
  const spec = structuredClone(service().spec);
  spec.TaskTemplate.ContainerSpec.Labels = { [CLONE_OF_LABEL]: 'st' };
  expect(filledValuesIn(state, { ...service(), id: 'clone', spec }, textsOfSettings(spec))).toEqual([
    { name: 'WORD', value: WORD },
  ]);
});

it("hides a value in the output of a drill's check", () => {
  const { state, deploy } = shop();
  const word = 'open"sesame';
  const { name } = deploy({}, { WORD: word }, { 'x-shoal': { drill: { check: { web: 'login $WORD' } } } });
  expect(maskCommandOutput(state, name, [`login ${word}`], `${word} is wrong`)).toBe('$WORD is wrong');
});

it.each([
  ['a value', {}],
  ["a value of the container's variables", { environment: ['WORD'] }],
])('hides %s in the program that the engine cannot start, and leaves the paths', (_, more) => {
  const { state, deploy } = shop();
  const { claim } = deploy({ command: ['login $WORD', '$DATA'], ...more }, { WORD, DATA: '/srv/shop/data' });
  expect(maskStartError(state, claim, `exec "login ${WORD}" in /srv/shop/data`)).toBe(
    'exec "login $WORD" in /srv/shop/data',
  );
});

const CONFIG = { configs: { login: { content: 'requirepass $WORD\nloglevel notice' } } };

it.each([
  ['a script', SCRIPT, {}, '[command]'],
  ['an argument', { command: 'login $WORD' }, {}, '[command]'],
  ['a flag', { command: 'mysql -p$WORD' }, {}, '[command]'],
  ['a health check', { healthcheck: { test: 'curl localhost/$WORD/up' } }, {}, '[command]'],
  ['another variable', { environment: { LOGIN: 'admin/$WORD' } }, {}, '$LOGIN'],
  ['a config', { configs: ['login'] }, CONFIG, '[config st_login]'],
])('hides a value in %s that came without its place', (_, web, top, name) => {
  const { state, deployFilled, shown } = shop();
  const { claim } = deployFilled(web, { WORD }, top);
  for (const mask of [shown, storedLineMask(state, claim)!])
    expect(mask(`"${WORD}" is wrong`)).toBe(`"${name}" is wrong`);
});

it('hides such a value in the output of a command, and in a program that cannot start', () => {
  const { state, deployFilled } = shop();
  const { name, claim } = deployFilled({ command: ['login $WORD', '/srv/shop/data'] });
  expect(maskCommandOutput(state, name, ['dump second-word'], '"second-word"')).toBe('"[command]"');
  expect(maskStartError(state, claim, `"login ${WORD}" in /srv/shop/data`)).toBe(
    '"[command]" in /srv/shop/data',
  );
});

it('leaves flags, indentation and the ordinary words of such a release readable', () => {
  const { deployFilled, shown } = shop();
  const content = '# The connection fails without a password\nserver {\n        requirepass $WORD\n}';
  const script = 'echo waiting for the db; exec app --max-memory=1g';
  deployFilled(
    { command: ['sh', '-c', script], configs: ['login'] },
    { WORD },
    { configs: { login: { content } } },
  );
  for (const line of [
    "unknown option '--max-memory'",
    'connection refused: no password',
    '        at main (app.js:1)',
    'looking for pages',
  ])
    expect(shown(line)).toBe(line);
  expect(shown(`token%20${WORD}s and         ${WORD} fail`)).toBe(
    'token%20[config st_login]s and         [config st_login] fail',
  );
});

it('shows the other words of a release once a deploy has told its places, also with another image', () => {
  const { read, send, deploy, deployFilled, shown } = shop();
  const web = { command: ['gunicorn', 'shop:application', '$WORD'], configs: ['login'] };
  const line = 'gunicorn: "loglevel" of "application"';
  deployFilled(web, { WORD }, CONFIG);
  expect(shown(line)).toBe('gunicorn: "[config st_login]" of "[command]"');
  deploy(web, { WORD }, CONFIG);
  expect(shown(line)).toBe(line);
  deployFilled({ ...web, image: 'web:2' }, { WORD }, CONFIG);
  expect(shown(line)).toBe(line);
  send(read(SCRIPT, { WORD: 'second-word' }).services);
  expect(shown('"second-word"')).toBe('"[command]"');
});
