/**
 * The console serves only its own page with the token, passes on only its own routes, and hides values.
 */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import { WRONG_TOKEN } from '../../../cli/console/messages.ts';
import type { Bed } from '../harness.ts';
import { connectTab, readyTab } from '../tab.ts';

const STACK = `services:
  db:
    image: x
    command: [sh, -c, 'sleep 600', --requirepass, hunter1]
    environment: {DB_PASSWORD: hunter2, DB_URL: 'postgres://ann:hunter3@db', LEVEL: debug}
    labels: {api-token: hunter4}
    stop_grace_period: 1s
    deploy: {replicas: 0}
`;

export function cases(bed: () => Bed): void {
  const fetchPage = async (headers: Record<string, string>): Promise<IncomingMessage> =>
    (await once(get(new URL('/', bed().console.url), { headers }), 'response'))[0].resume();

  test('a foreign Origin or Host is refused', async () => {
    const { url } = bed().console;
    const { origin, port } = new URL(url);
    const host = `example.test:${port}`;
    expect((await fetchPage({})).headers['content-security-policy']).toContain("default-src 'none'");
    expect((await fetchPage({ host })).statusCode).toBe(403);
    expect((await fetchPage({ origin: 'http://example.test' })).statusCode).toBe(403);
    for (const options of [
      {},
      { origin: 'null' },
      { origin: 'http://example.test' },
      { origin: 'http://127.0.0.1:1' },
      { origin, headers: { host } },
      { origin: `http://${host}`, headers: { host } },
    ])
      await expect(connectTab(url, options)).rejects.toThrow('403');
  });

  test('a missing or wrong token gets nothing', async () => {
    const { url } = bed().console;
    for (const link of [url.split('#')[0]!, `${url}x`]) {
      const tab = await connectTab(link);
      expect(await tab.closed).toBe(WRONG_TOKEN);
      expect(tab.heard).toEqual([]);
    }
  });

  test('the token is in no address and no cookie of the page', async () => {
    const { page, console } = bed();
    expect(page.url()).not.toContain(new URL(console.url).hash.slice(1));
    expect(await page.context().cookies()).toEqual([]);
  });

  test('backups, invites and plugs are not at hand', async () => {
    const tab = await readyTab(bed().console.url);
    for (const request of [
      { type: 'call', route: 'GET /backup', input: { query: { keys: true } } },
      { type: 'stream', route: 'GET /backup', input: {} },
      { type: 'call', route: 'POST /invite', input: { body: {} } },
      { type: 'call', route: 'GET /why/:target', input: { params: { target: '..' } } },
      { type: 'nonsense' },
    ])
      expect(await tab.ask(request)).toMatchObject({ error: { code: 'BAD_REQUEST' } });
    expect(await tab.ask({ type: 'power', host: 'h2', isOn: false })).toMatchObject({
      error: { code: 'NOT_FOUND' },
    });
    tab.close();
  });

  test('passwords do not reach the browser unasked', async () => {
    await bed().deploy('vault', STACK, '--detach', '--pull', 'never');
    await bed().shoal('update', 'vault_db', '--env-add', 'DB_PASSWORD=hunter5', '--detach');
    const tab = await readyTab(bed().console.url);
    for (const route of ['GET /services/:service', 'GET /services/:service/history'])
      await tab.ask({ type: 'call', route, input: { params: { service: 'vault_db' } } });
    await tab.ask({ type: 'stream', route: 'GET /events', input: { query: { sinceMs: 0 } } });
    const all = JSON.stringify(tab.heard);
    expect(all).not.toContain('hunter');
    for (const kept of ['"LEVEL="', '"DB_PASSWORD="']) expect(all).toContain(kept);
    tab.close();
    await bed().shoal('rm', 'vault_db');
  });
}
