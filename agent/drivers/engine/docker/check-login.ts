import type { LoginCheck, RegistryLogin } from '../contract.ts';
import { CallFailed, type Connection, text } from './connection.ts';
import { isDenied, registryOf } from './registry-login.ts';

/** Lets the engine ask the registry, as `docker login` does. Throws one line if the registry refuses. */
export async function checkLogin(
  connection: Connection,
  { registry, username, password }: RegistryLogin,
  ms: number,
): Promise<LoginCheck> {
  const body = { username, password, serveraddress: registryOf(`${registry}/any`) };
  try {
    const answer = await connection.call(`log in to ${registry}`, ms, (docker) => docker.checkAuth(body));
    return { identitytoken: text(answer, 'IdentityToken') || undefined };
  } catch (error) {
    // The engine answers 401 for a wrong password, and 500 if it does not reach the registry.
    if (!(error instanceof CallFailed) || error.status === 401 || isDenied(error)) throw error;
    return { unchecked: error.message };
  }
}
