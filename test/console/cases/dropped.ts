/**
 * The page works although the browser drops requests, as Chromium does when the machine's addresses change.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import { agentAt } from '../../../cli/console/server/agents.ts';
import { consoleServer } from '../../../cli/console/server/serve.ts';
import { type Bed, newTab, servingHost, visit } from '../harness.ts';
import { enter, terminalText } from '../reading.ts';

const STACK = 'services: {app: {image: x, command: [sleep, "600"], stop_grace_period: 1s}}';
const DROPPED_SOCKETS = 2;

/** Opens a tab that drops every request but those for documents, and its first WebSockets as they open. */
async function lossyTab(bed: Bed): Promise<{ page: Page; loaded: string[] }> {
  const page = await newTab(bed.browser);
  onTestFinished(() => page.close());
  await page.route('**/*', (route) =>
    route.request().isNavigationRequest() ? route.continue() : route.abort('internetdisconnected'),
  );
  let sockets = 0;
  await page.routeWebSocket(/socket/, (socket) => {
    sockets += 1;
    return sockets > DROPPED_SOCKETS ? socket.connectToServer() : socket.close();
  });
  const loaded: string[] = [];
  page.on('response', (response) => loaded.push(new URL(response.url()).pathname));
  // Each try of `visit` begins on an empty page, and only its last one counts.
  page.on('framenavigated', (frame) => frame.url() === 'about:blank' && loaded.splice(0));
  return { page, loaded };
}

/** Serves the console as it is published: without a token, behind TLS. Returns its address. */
async function publish(socket: string): Promise<string> {
  const { data } = await createClient(socket).call('GET /ping', {});
  const agents = [agentAt('socket', socket, { name: 'console', right: 'read' }, {})];
  const settings = { agents, mesh: data.mesh ?? '', isReadOnly: true, tell: () => undefined };
  const { server } = await consoleServer(settings, null);
  const request = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /O=Test -keyout -';
  const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });
  const proxy = createServer({ key: pem, cert: pem }, (connection) => server.emit('connection', connection));
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

const backgroundOf = (page: Page): Promise<string> =>
  page.evaluate('getComputedStyle(document.documentElement).backgroundColor');

export function cases(bed: () => Bed): void {
  test('the printed link leads to a live, styled page with all its screens, without a reload', async () => {
    await bed().deploy('lossy', STACK);
    const { page, loaded } = await lossyTab(bed());
    await visit(page, bed().console.url);
    expect(await servingHost(page)).toBe('h1');
    expect(await backgroundOf(page)).not.toBe('rgba(0, 0, 0, 0)');
    await page.evaluate("location.hash = '#/shell/lossy_app.1'");
    await enter(page, 'echo $((6 * 7))');
    await expect.poll(() => terminalText(page)).toContain('42');
    expect(loaded).toEqual(['/open']);
    await bed().shoal('rm', '--stack', 'lossy');
  });

  test('a link into the published console shows its screen, without a reload', async () => {
    const origin = await publish(bed().hosts[0]!.socket);
    const { page, loaded } = await lossyTab(bed());
    await visit(page, `${origin}/#/timeline`);
    await page.getByRole('table', { name: 'Events' }).getByText('h2 joined the mesh').first().waitFor();
    expect(await servingHost(page)).toBe('h1');
    expect(loaded).toEqual(['/']);
  });

  test('a document that breaks off says what to do', async () => {
    const { origin } = new URL(bed().console.url);
    const html = await (await fetch(origin)).text();
    const page = await newTab(bed().browser);
    onTestFinished(() => page.close());
    const body = html.slice(0, html.length / 2);
    await page.route(origin, (route) => route.fulfill({ contentType: 'text/html', body }));
    await visit(page, origin);
    await page.getByText('reload the page').waitFor();
  });

  test("the content policy runs no script but the page's own", async () => {
    const { headers } = await fetch(new URL(bed().console.url).origin);
    expect(headers.get('content-security-policy')).toMatch(/; script-src 'sha256-[\w+/=]{44}';/);
  });
}
