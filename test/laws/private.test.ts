/**
 * No value of a service's settings reaches a reader who has no right to it, nor an event or an alert,
 * although its tasks print it and fail (rules A5, A15, C95).
 */

import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { ownEndedContainers } from '../../agent/between/calls/ended.ts';
import { API_PREFIX } from '../../protocol/base/contract/api.ts';
import { LOWER_RIGHT_HEADER } from '../../protocol/base/contract/rights.ts';
import { API_ROUTES } from '../../protocol/base/contract/routes.ts';
import { shoal } from '../cli/run.ts';
import { socketOfKey } from '../cli/user-socket.ts';
import { endMesh, startMesh } from '../unit/commands/mesh.ts';
import { madeUpKey } from '../unit/made-up-key.ts';
import { endContainer } from '../unit/procedures/fakes/engine.ts';
import { FILLED, findPlaces, MARKS, markOf, type Place, variableOf } from './private/places.ts';

/** These only name a thing, such as an image, a path or a kind of host. Every other place has a value. */
const NAMES = [
  ...['image', 'platform', 'runtime', 'devices', 'stop_signal', 'logging.driver', 'x-shoal.check'],
  ...['container_name', 'networks.NAME.aliases', 'Networks: name', 'ports[].name'],
  ...['volumes', 'tmpfs', 'volumes[].target', 'volumes[].volume.subpath', 'target'],
  ...['Volumes: name', 'Volumes: driver', 'deploy.placement.constraints', 'deploy.placement.preferences'],
];
const VARIABLES = ['environment', 'a URL in a variable', 'a variable in a variable'];
const FILES = ['a secret', 'Configs and secrets: content', 'a variable in a config'];
const COMMANDS = [
  ...['command', 'entrypoint', 'healthcheck.test', 'a shell command', 'a shell health check'],
  ...['a variable as an argument', 'a variable in a script', 'a variable in a health check'],
];
/** Docker quotes these when it cannot start a container. */
const OPTIONS = ['logging.options', 'Volumes: driver_opts', 'the options of a share'];

/** No container gets these, so none can print them. */
const OF_SERVICE = 'deploy.labels';

const OUTPUT_ROUTES = ['GET /services/:service/logs', 'GET /services/:service/failed-output'];
const SETTINGS_ROUTES = ['GET /services/:service', 'GET /inspect/:name', 'GET /services/:service/history'];
const QUERY = '?details=true&outcome=true&all=true&activity=true&tail=5';
/** Any text of a task, whatever it means. */
const PRINTED = 'the task prints';

interface Reader {
  socket: string;
  isLowered?: boolean;
}
type Answer = { route: string; status: number; text: string };

let host: Awaited<ReturnType<typeof startMesh>>;
let places: Place[];
let version = 0;
const printedByDeploys: string[] = [];

const run = (line: string, socket = host.socket) => {
  const marks = places.map((place) => markOf(place, version));
  const env = Object.fromEntries(
    marks.flatMap((mark) => [mark, variableOf(mark)].map((name) => [name, mark])),
  );
  return shoal(line.split(' '), { socket, cwd: host.dir, env });
};

function writeFile(chosen = places): void {
  const file: Record<string, object> = {};
  for (const place of chosen)
    for (const [part, entries] of Object.entries(place.file(markOf(place, version))))
      file[part] = { ...file[part], ...entries };
  writeFileSync(join(host.dir, 'compose.yml'), JSON.stringify({ name: 'shop', ...file }));
}

/** Lists the places whose marks are in a text. */
const markedIn = (text: string): string[] =>
  places
    .filter((place) => text.match(MARKS)?.some((mark) => mark.startsWith(markOf(place, 0).slice(0, -1))))
    .map(({ key }) => key);

/** A stream that stays open is read up to the end of its first line. */
const ask = ({ socket, isLowered }: Reader, route: string, path: string, body = {}): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const [method] = route.split(' ');
    const headers = isLowered ? { [LOWER_RIGHT_HEADER]: 'read' } : {};
    const asking = request({ socketPath: socket, method, path, headers }, async (response) => {
      let text = '';
      for await (const piece of response) {
        text += piece;
        if (route === 'GET /state' && text.includes('\n')) break;
      }
      resolve({ route, status: response.statusCode ?? 0, text });
    });
    asking.on('error', reject).end(method === 'POST' ? JSON.stringify(body) : undefined);
  });

function valuesFor(route: string): string[] {
  const services = places.map(({ service }) => `shop_${service}`);
  if (/:(service|target|names)\b|\/inspect\//.test(route))
    return ['shop', ...services, ...services.slice(0, 5).map((name) => `${name}.1`)];
  if (route.includes(':volume')) return [...services, 'shop_share'];
  return route.includes(':') ? ['shop', 'h1', 'secret', 'config'] : [''];
}

/** With `changes`, it also sends the requests that would change something if they were allowed. */
async function askEverything(reader: Reader, { changes = false } = {}): Promise<Answer[]> {
  const answers: Answer[] = [];
  for (const [route, { needs }] of Object.entries(API_ROUTES)) {
    const isReading = route.startsWith('GET ') || needs === 'read';
    if (!isReading && !changes) continue;
    for (const value of valuesFor(route).slice(0, isReading ? undefined : 2)) {
      const path = API_PREFIX + route.split(' ')[1]!.replace(/:\w+/g, value) + QUERY;
      answers.push(await ask(reader, route, path, route === 'POST /whatif' ? { lose: ['h2'] } : {}));
    }
  }
  return answers;
}

const leaksIn = (answers: Answer[], isAllowed = (_route: string, _key: string) => false): string[] => [
  ...new Set(
    answers.flatMap(({ route, text }) =>
      markedIn(text).flatMap((key) => (isAllowed(route, key) ? [] : `${route}: ${key}`)),
    ),
  ),
];

let users = 0;
async function userWith(role: string, stack: string): Promise<Reader> {
  const key = madeUpKey(users++);
  writeFileSync(join(host.dir, 'key.pub'), key);
  expect(await run(`user add u${users} key.pub --role ${role} --stack ${stack}`)).toMatchObject({ code: 0 });
  return { socket: await socketOfKey(host.dir, key) };
}

beforeAll(async () => {
  const all = findPlaces();
  expect(all.map(({ key }) => key)).toEqual(
    expect.arrayContaining([...NAMES, ...VARIABLES, ...FILES, ...COMMANDS, ...OPTIONS]),
  );
  places = all.filter(({ key }) => !NAMES.includes(key));
  host = await startMesh(2);
  for (const { member } of host.bed.machines.values())
    Object.assign(member, { endedOf: ownEndedContainers.bind(null, member.loop.read) });
  const failed = new Map<Place, number>();
  const firstVersions = new Map<string, number>();
  host.bed.onStart = (machine, container) => {
    const place = places.find(({ service }) => container.labels['shoal.service'] === `shop_${service}`);
    if (!place) return;
    // A container has the values of the deploy that made its release.
    const mark = markOf(place, firstVersions.getOrInsert(container.seen.claim, version));
    const line = `${PRINTED} ${place.key === OF_SERVICE ? 'nothing' : place.value(mark)} and ends`;
    const times = (failed.get(place) ?? 0) + 1;
    failed.set(place, times);
    if (OPTIONS.includes(place.key) && times % 2 === 0) {
      machine.docker.containers.delete(container.seen.name);
      throw new Error(`cannot use the option ${place.value(mark)}`);
    }
    container.labels = { ...container.labels, output: line };
    endContainer(container);
    container.seen = { ...container.seen, exitCode: 1, lastLine: line };
  };
  for (version = 1; version <= 2; version++) {
    writeFile();
    const flags = ['--dry-run', '--dry-run --json', ...(version === 1 ? [] : ['--timeout 20s'])];
    for (const flag of [...flags, '--yes --timeout 20s']) {
      const { out, err } = await run(`deploy ${flag}`);
      printedByDeploys.push(out + err);
    }
    expect((await run('service ls')).out, printedByDeploys.at(-1)).toContain('shop_');
    const unfailed = () => places.flatMap((one) => ((failed.get(one) ?? 0) < 2 ? one.key : []));
    await vi.waitFor(() => expect(unfailed()).toEqual([]), { timeout: 60_000 });
  }
  writeFile();
}, 400_000);
afterAll(endMesh);

it.each(['read', 'deploy'])(
  'a %s user of another stack gets no value and no output',
  async (role) => {
    const answers = await askEverything(await userWith(role, 'pr-*'), { changes: true });
    expect(leaksIn(answers)).toEqual([]);
    expect([...new Set(answers.flatMap(({ route, text }) => (text.includes(PRINTED) ? route : [])))]).toEqual(
      [],
    );
    for (const route of ['GET /services/:service', 'GET /tasks', 'GET /status', 'GET /events', 'GET /state'])
      expect(answers.findLast((one) => one.route === route && one.status === 200)?.text).toContain('shop_s');
  },
  200_000,
);

it.each([
  ['the read-only console', async () => ({ socket: host.socket, isLowered: true })],
  ['a read user of the stack', () => userWith('read', 'shop')],
  ['a read user of all stacks', () => userWith('read', '*')],
])(
  '%s gets values only in logs, and sees why tasks fail',
  async (_, reader) => {
    const answers = await askEverything(await reader(), { changes: true });
    expect(leaksIn(answers, (route) => OUTPUT_ROUTES.includes(route))).toEqual([]);
    for (const route of ['GET /tasks', 'GET /status', 'GET /events', 'GET /state', 'GET /why/:target'])
      expect(answers.find((one) => one.route === route)?.text, route).toContain(PRINTED);
  },
  200_000,
);

it("a reader of Docker's API gets no value but those of labels", async () => {
  const reader = { socket: host.socket, isLowered: true };
  for (const path of ['/services', '/tasks']) {
    const { text } = await ask(reader, 'GET', path);
    expect(markedIn(text)).toEqual(expect.arrayContaining(['labels']));
    expect(markedIn(text).filter((key) => !/labels?$/.test(key))).toEqual([]);
  }
});

it('a deployer of the stack gets its settings, but no variable or file', async () => {
  const answers = await askEverything(await userWith('deploy', 'shop'));
  const isAllowed = (route: string, key: string): boolean =>
    OUTPUT_ROUTES.includes(route) ||
    (SETTINGS_ROUTES.includes(route) && ![...VARIABLES, ...FILES].includes(key));
  expect(leaksIn(answers, isAllowed)).toEqual([]);
  expect(leaksIn(answers)).toContain('GET /services/:service: command');
}, 200_000);

it("a deployer's plans and refusals have no variable, command, label or option", async () => {
  const { socket } = await userWith('deploy', 'shop');
  const texts: string[] = [];
  const hidden = [...VARIABLES, ...FILES, ...COMMANDS, ...OPTIONS, 'labels', OF_SERVICE];
  for (const place of places) {
    writeFile([place]);
    const { code, out, err } = await run('deploy --dry-run --json', socket);
    // A refusal becomes an event, so it may have no value at all.
    if (code !== 0 || hidden.includes(place.key)) texts.push(out + err);
  }
  expect(texts.join()).toContain('environment a.b');
  expect(markedIn(texts.join())).toEqual([]);
}, 200_000);

it('an admin gets values only by asking for settings, files or logs: not in events or alerts', async () => {
  const answers = await askEverything({ socket: host.socket });
  const asked = [...OUTPUT_ROUTES, ...SETTINGS_ROUTES, 'GET /stacks/:stack/config', 'GET /backup'];
  expect(leaksIn(answers, (route) => asked.includes(route))).toEqual([]);
  const textOf = (route: string): string =>
    answers.flatMap((one) => (one.route === route ? one.text : [])).join();
  const printing = places.flatMap(({ key }) => (key === OF_SERVICE || OPTIONS.includes(key) ? [] : key));
  expect(markedIn(textOf('GET /services/:service/logs'))).toEqual(expect.arrayContaining(printing));
  for (const route of ['GET /events', 'GET /alerts']) {
    expect(textOf(route)).toContain(`${PRINTED} $a.b and ends`);
    expect(textOf(route)).toContain(`${PRINTED} [secret shop_key] and ends`);
  }
  expect(textOf('GET /events')).toContain('cannot use the option');
  const lines = markedIn(textOf('GET /services/:service/failed-output'));
  const hidden = [...VARIABLES, ...COMMANDS, ...Object.keys(FILLED), 'a secret'];
  expect(lines.filter((key) => hidden.includes(key))).toEqual([]);
}, 200_000);

it('plans, questions, failed deploys, the history and a recovery print no variable, secret or command', async () => {
  const texts = [...printedByDeploys];
  for (const line of [
    'history stack:shop',
    'history stack:shop --json',
    'recover shop --json --dry-run',
    'status',
    'why shop',
  ]) {
    const { out, err } = await run(line);
    texts.push(out + err);
  }
  expect(printedByDeploys.join()).toContain(`| ${PRINTED}`);
  const hidden = [...VARIABLES, ...COMMANDS, ...Object.keys(FILLED), 'a URL in a command', 'a secret'];
  expect(markedIn(texts.join()).filter((key) => hidden.includes(key))).toEqual([]);
}, 200_000);
