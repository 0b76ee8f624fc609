/** Commands that get several names at once. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type FakeAgent, startFakeAgent, task, WRITTEN } from './fake-agent.ts';
import { shoal } from './run.ts';

let agent: FakeAgent;
beforeEach(async () => {
  agent = await startFakeAgent();
});
afterEach(() => agent.close());

const ask = (...args: string[]) => shoal(args, { socket: agent.socket });

describe('several names', () => {
  it('need only one call by ps and logs', async () => {
    agent.answers['GET /tasks'] = () => [task()];
    expect(await ask('ps', 'shop_web', 'shop_db', '--host', 'beta')).toMatchObject({ code: 0 });
    expect(agent.asked.at(-1)).toMatchObject({ query: { service: 'shop_web,shop_db', host: 'beta' } });
    agent.answers['GET /services/:service/logs'] = (_, response) => {
      response.writeHead(200).end();
      return WRITTEN;
    };
    expect(await ask('logs', 'shop', 'beta')).toMatchObject({ code: 0 });
    expect(agent.asked.at(-1)).toMatchObject({ path: '/services/shop%2Cbeta/logs', query: {} });
    expect(await ask('logs', '--host', 'beta')).toMatchObject({ code: 0 });
    expect(agent.asked.at(-1)).toMatchObject({ path: '/services/host%3Abeta/logs', query: { host: 'beta' } });
  });

  it('make update --force replace each service once', async () => {
    const [web, db] = [
      { id: 's1', name: 'shop_web' },
      { id: 's2', name: 'shop_db' },
    ];
    agent.answers['GET /targets/:names'] = () => [
      { name: 'shop', kind: 'stack', services: [web, db] },
      { name: 'shop_db', kind: 'service', services: [db] },
    ];
    agent.answers['POST /services/:service/update'] = ({ path }) => {
      const id = path.split('/')[2];
      return { service: `of ${id}`, id, result: 'updated', changed: ['TaskTemplate'] };
    };
    const { code, out } = await ask('update', '--force', '-d', '--json', 'shop', 'shop_db');
    expect({ code, ids: JSON.parse(out).data.map(({ id }: { id: string }) => id) }).toEqual({
      code: 0,
      ids: ['s1', 's2'],
    });
    expect(agent.asked.slice(1).map(({ body }) => body)).toEqual([{ force: true }, { force: true }]);
    agent.answers['GET /targets/:names'] = () => [{ name: 'web.1', kind: 'task', services: [web] }];
    expect(await ask('update', '--force', 'web.1')).toMatchObject({
      code: 2,
      err: expect.stringContaining('specify the service shop_web'),
    });
  });
});
