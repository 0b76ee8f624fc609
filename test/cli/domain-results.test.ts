/** `shoal domain add` and `shoal deploy` fail if visitors do not get what the command has set up. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type Answers, service as serviceInfo, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

const FILE = 'services: {web: {image: web, labels: {shoal.host: a.test}}}';
const READY = {
  name: 'a.test',
  state: 'ready',
  isPlain: false,
  routes: [],
  certificate: null,
  hosts: ['alpha'],
  addresses: [],
  faults: [],
};

async function run(line: string, answers: Answers) {
  const agent = await startFakeAgent({
    'POST /deploy': () => [{ service: 'shop_web', id: 's1', result: 'created', changed: [] }],
    'POST /services/:service/expose': () => ({ service: 'shop_web', routes: ['a.test'] }),
    'GET /services': () => [serviceInfo()],
    'GET /services/:service': () => ({ ...serviceInfo(), spec: { TaskTemplate: { ContainerSpec: {} } } }),
    'GET /tasks': () => [],
    ...answers,
  });
  onTestFinished(agent.close);
  const cwd = dirname(agent.socket);
  writeFileSync(join(cwd, 'shop.yaml'), FILE);
  return shoal(line.split(' '), { socket: agent.socket, cwd });
}

it('`domain add` fails if HTTPS keeps failing from outside, but not after one failure', async () => {
  const add = (failures: number) =>
    run('domain add shop_web a.test --timeout 1s', {
      'GET /domains': () => [{ ...READY, failsHttps: failures-- > 0 }],
    });
  expect(await add(Infinity)).toMatchObject({
    code: 1,
    err: expect.stringContaining('HTTPS fails from outside'),
  });
  expect(await add(1)).toMatchObject({ code: 0 });
});

it.each(['deploy -d -c shop.yaml shop', 'domain add -d shop_web a.test'])(
  '`%s` confirms the rules of its own domains',
  async (line) => {
    const accessRule = { name: 'a.test', isDomain: true, unconfirmed: [], fault: 'admits everybody' };
    const over = (service: string) =>
      run(line, { 'GET /access': () => ({ locks: [{ ...accessRule, services: [service] }] }) });
    expect(await over('shop_web')).toMatchObject({
      code: 1,
      err: expect.stringContaining('a.test: admits everybody'),
    });
    expect(await over('bank_web')).toMatchObject({ code: 0 });
  },
);
