// Which ACME tokens a real Caddy answers itself, and which reach the application (rule E6).
import { describe, expect, it } from 'vitest';
import { CADDY, OLD_CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { startProxy, startTask } from './loopback.ts';

describe.skipIf(!ready.ok).each([
  ['2.8', CADDY],
  ['2.6', OLD_CADDY],
] as const)('a proxy with the dialect %s', (dialect, program) => {
  it.each([
    [{ tokens: [] }, ['app', 'app', 'app']],
    [{ tokens: ['one', 'two'] }, ['one.key', 'two.key', 'app']],
    [{ answersAllTokens: true }, ['one.key', 'two.key', 'one-more.key']],
  ])('and %j answers %j', async (plan, expected) => {
    const { to } = await startTask((_, response) => response.end('app'));
    const routes = [{ path: '', to }];
    const sites = [{ name: 'app.test', isPlain: true, isOrdered: true, certificate: null, routes }];
    const { ask } = await startProxy(program, dialect, routes, { ...plan, sites, thumbprint: 'key' });
    const asked = ['one', 'two', 'one-more'].map((token) => ask(`/.well-known/acme-challenge/${token}`));
    expect((await Promise.all(asked)).map(({ text }) => text)).toEqual(expected);
  });
});
