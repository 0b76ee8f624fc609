import type { RegistryLogin, RegistryLoginResult } from '../contract.ts';
import { type DockerApi, DockerFailed, stringField } from './connection.ts';
import { isRegistryDenial, registryOf } from './registry-login.ts';

/** Lets the engine ask the registry, as `docker login` does. Throws one line if the registry refuses. */
export async function checkRegistryLogin(
  connection: DockerApi,
  { registry, username, password }: RegistryLogin,
  ms: number,
): Promise<RegistryLoginResult> {
  const body = { username, password, serveraddress: registryOf(`${registry}/any`) };
  try {
    const answer = await connection.call(`log in to ${registry}`, ms, (docker) => docker.checkAuth(body));
    return { identitytoken: stringField(answer, 'IdentityToken') || undefined };
  } catch (error) {
    // The engine answers 401 for a wrong password, and 500 if it does not reach the registry.
    if (!(error instanceof DockerFailed) || error.status === 401 || isRegistryDenial(error)) throw error;
    return { unchecked: error.message };
  }
}
