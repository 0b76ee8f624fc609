/** A restart after an edit of a file that the program reads from its host. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { service, startFakeAgent, task } from './fake-agent.ts';
import { createHost, endAll, on, startAgent } from './hosts.ts';
import { shoal } from './run.ts';

afterAll(endAll);

const answersFor = (info = service()) => ({
  'GET /services': () => [info],
  'GET /services/:service': () => ({ ...info, spec: { TaskTemplate: { ContainerSpec: {} } } }),
});

it.concurrent.each(['compose restart', 'restart shop'])(
  '`%s` fails for a task that keeps crashing, but not for one that recovers or exits with code 0',
  async (command) => {
    const host = await createHost(command.replace(' ', '-'));
    await startAgent(host);
    await on(host, 'init');
    const run = (line: string) => shoal(line.split(' '), { socket: host.socket, cwd: host.dir });
    const write = (name: string, text: string) => writeFileSync(join(host.dir, name), text);
    const edits = {
      broken: 'sleep 2; exit 3',
      once: 'echo exec sleep 1000 >$0; sleep 2; exit 4',
      clean: 'sleep 2',
    };
    const names = Object.keys(edits);
    const services = names.map((name) => [name, { image: 'x', command: ['sh', join(host.dir, name)] }]);
    write('compose.yaml', JSON.stringify({ name: 'shop', services: Object.fromEntries(services) }));
    for (const name of names) write(name, 'exec sleep 1000');
    expect(await run('deploy --monitor 0')).toMatchObject({ code: 0 });

    for (const [name, text] of Object.entries(edits)) write(name, text);
    const { code, err } = await run(command);
    expect(code).toBe(1);
    expect(err.match(/^shoal: .*/gm)).toEqual([expect.stringMatching(/shop_broken\.1.*code 3/)]);
    expect(err.match(/\w+(?= keeps crashing)/g)).toEqual(['shop_broken']);
  },
);

it('a restart fails if the task keeps crashing on another host', async () => {
  const looks = [task(), task({ containerId: 'new' })];
  const moved = () => task({ hostId: 'other', state: 'failed', exitCode: null });
  const crashing = { kind: 'crashing', weight: 'delays', text: 'it crashes', subject: { type: 'service' } };
  const outcome = { ...service().outcome!, problems: [crashing as never] };
  const agent = await startFakeAgent({
    ...answersFor(service({ outcome })),
    'POST /tasks/:task/restart': () => ({}),
    'GET /tasks': () => [looks.shift() ?? moved()],
  });
  onTestFinished(agent.close);
  const { code, out } = await shoal(['restart', 'web', '--json'], { socket: agent.socket });
  expect([code, JSON.parse(out).converged]).toEqual([1, false]);
});

it('restart waits for the new container of each task before it restarts the next', async () => {
  const ids = new Map([
    ['shop_web.1', 'a1'],
    ['shop_web.2', 'a2'],
  ]);
  const said: string[] = [];
  const agent = await startFakeAgent(answersFor());
  onTestFinished(agent.close);
  agent.answers['POST /tasks/:task/restart'] = ({ path }) => {
    const name = path.split('/')[2] ?? '';
    ids.set(name, `new ${name}`);
    said.push(name);
    return { restarting: name };
  };
  agent.answers['GET /tasks'] = ({ query }) =>
    [...ids]
      .filter(([name]) => name.startsWith(query.service ?? ''))
      .map(([name, containerId]) => task({ name, containerId }));
  const { code, out } = await shoal(['restart', 'shop_web'], { socket: agent.socket });
  expect({ code, said }).toEqual({ code: 0, said: ['shop_web.1', 'shop_web.2'] });
  expect(out).toBe('restarted shop_web.1 on alpha\nrestarted shop_web.2 on alpha\n');
});
