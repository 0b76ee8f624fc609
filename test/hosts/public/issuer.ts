// An issuer of OpenID Connect, whose form admits each name with any password.
import { once } from 'node:events';
import type { Server } from 'node:http';
import { createRequire } from 'node:module';

export const CLIENT = { client_id: 'shoal', client_secret: 'only-for-tests' };

export async function startIssuer(
  address: string,
  callback: string,
): Promise<{ url: string; close(): void }> {
  const { Provider } = createRequire(import.meta.url)('oidc-provider');
  const url = `http://${address}:9400`;
  const server: Server = new Provider(url, {
    clients: [{ ...CLIENT, redirect_uris: [callback] }],
    claims: { email: ['email', 'email_verified'] },
    pkce: { required: () => false },
    findAccount: (_: unknown, id: string) => ({
      accountId: id,
      claims: () => ({ sub: id, email: id, email_verified: true }),
    }),
  }).listen(9400, address);
  await once(server, 'listening');
  return { url, close: () => server.close().closeAllConnections() };
}
