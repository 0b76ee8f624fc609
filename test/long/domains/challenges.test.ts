// Which ACME tokens a real Caddy answers itself, and which reach the application (rule E6).
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createChallengeServer } from '../../../agent/features/domains/proxy/challenge.ts';
import { CADDY, OLD_CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { startProxy, startTask } from './loopback.ts';

const PATH = '/.well-known/acme-challenge/';
const TOKENS = ['one', 'two', 'one-more'];
const PROOFS = TOKENS.map((token) => `${token}.key`);

describe.skipIf(!ready.ok).each([
  ['2.8', CADDY],
  ['2.6', OLD_CADDY],
] as const)('a proxy with the dialect %s', (dialect, program) => {
  /** The application answers with the path that it was asked for. */
  async function start() {
    const { to } = await startTask(({ url }, response) =>
      url === `${PATH}crash` ? response.destroy() : response.end(url),
    );
    const routes = [{ path: '', to }];
    const sites = [{ name: 'app.test', isPlain: true, isOrdered: true, certificate: null, routes }];
    const { ask, folder } = await startProxy(program, dialect, routes, { sites, thumbprint: 'key' });
    const serve = createChallengeServer(folder);
    onTestFinished(() => serve({ thumbprint: null }));
    const answers = () => Promise.all(TOKENS.map(async (token) => (await ask(PATH + token)).text));
    return { ask, folder, serve, answers };
  }

  it('answers the tokens of its agent without a reload, and passes on the others', async () => {
    const { ask, serve, answers } = await start();
    serve({ thumbprint: 'key', tokens: [] });
    expect(await answers()).toEqual(TOKENS.map((token) => PATH + token));
    serve({ thumbprint: 'key', tokens: ['one', 'two'] });
    expect(await answers()).toEqual(['one.key', 'two.key', `${PATH}one-more`]);
    expect((await ask(`${PATH}one?a=b`)).text).toBe('one.key');
    expect((await ask(`${PATH}crash`)).status).toBe(502);
    serve({ thumbprint: 'key', answersAllTokens: true });
    expect(await answers()).toEqual(PROOFS);
  });

  it('answers every token while its agent is down or stalled', async () => {
    const { ask, folder, answers } = await start();
    expect(await ask(`${PATH}one`)).toMatchObject({ status: 200, text: 'one.key' });
    const stalled = createServer().listen(join(folder, 'acme.sock'));
    onTestFinished(() => stalled.close().closeAllConnections());
    expect(await answers()).toEqual(PROOFS);
  });
});
