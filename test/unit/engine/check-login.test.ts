/** A login is stored if the registry takes it, or if nobody could ask the registry. */

import { afterEach, expect, it, vi } from 'vitest';
import { checkRegistryLogin } from '../../../agent/drivers/engine/docker/check-login.ts';
import { type DockerApi, DockerFailed } from '../../../agent/drivers/engine/docker/connection.ts';
import { findRegistryLogin } from '../../../agent/drivers/engine/docker/registry-login.ts';
import { answering } from '../../engine/requests.ts';

const login = { registry: 'a.test:5000', username: 'ann', password: 'pass' };

const checked = (answer: unknown, asked: unknown[] = []): Promise<unknown> => {
  const call = answering((request) => {
    asked.push(request);
    if (answer instanceof Error) throw answer;
    return answer;
  });
  return checkRegistryLogin({ call } as unknown as DockerApi, login, 1_000);
};

it('asks the registry through the engine, and keeps the token that it may give', async () => {
  const asked: unknown[] = [];
  expect(await checked({ Status: 'Login Succeeded', IdentityToken: 'abc' }, asked)).toEqual({
    identitytoken: 'abc',
  });
  expect(asked).toEqual([
    {
      method: 'POST',
      path: '/auth',
      body: { username: 'ann', password: 'pass', serveraddress: 'a.test:5000' },
    },
  ]);
  expect(await checked({ Status: 'Login Succeeded', IdentityToken: '' })).toEqual({});
});

it.each([
  new DockerFailed('wrong', 401),
  new DockerFailed('unauthorized: incorrect password', 500),
  new DockerFailed(
    'error from registry: Your authorization token has expired. Reauthenticate and try again.',
    500,
  ),
])('is refused if the registry refuses it: %s', async (error) => {
  await expect(checked(error)).rejects.toBe(error);
});

it('is stored unchecked, with the reason, if the registry does not answer', async () => {
  expect(await checked(new DockerFailed('no such host', 500))).toEqual({ unchecked: 'no such host' });
});

it("is stored unchecked if the registry's certificate has expired, which says nothing of the login", async () => {
  const unchecked = 'x509: certificate has expired or is not yet valid';
  expect(await checked(new DockerFailed(unchecked, 500))).toEqual({ unchecked });
});

afterEach(() => void vi.unstubAllEnvs());

it('of the whole mesh is named to whoever reads why a pull was refused', async () => {
  vi.stubEnv('DOCKER_CONFIG', '/none');
  const stored = (registry: string) => (registry === 'a.test:5000' ? JSON.stringify(login) : null);
  const { note } = await findRegistryLogin('a.test:5000/web:1', stored);
  expect(note).toBe('with the login from `shoal login a.test:5000`, which may have expired');
});
