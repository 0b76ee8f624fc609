/** Remembers the operator hosts of a mesh, so that this machine can go on when the hosts of its context are gone. */
import { isDeepStrictEqual } from 'node:util';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { addressesIn } from '../../../protocol/base/formats/public-address.ts';
import { shellWord } from '../../../protocol/base/text/shell-word.ts';
import type { Client } from '../client/client.ts';
import { readSshAddress } from '../ssh/address.ts';
import { changeContexts, type Remembered } from './store.ts';

/** A host that joined by itself has no saved login. It probably has the same user as the host in use. */
export function likelyLogin(remote: string, host: HostInfo): string {
  const { user } = readSshAddress(remote, 'the address');
  const labelled = addressesIn(host.labels[PUBLIC_ADDRESS_LABEL] ?? '')?.find((one) => !one.includes(':'));
  return `ssh://${user === null ? '' : `${user}@`}${labelled ?? host.address}`;
}

/** `client` is connected to `login`. Never rejects, since the command works without this. */
export async function learnOperators(
  client: Client,
  login: string,
  context: Remembered,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  try {
    const { data } = await client.call('GET /hosts', {});
    // Only workers have `confirmed`.
    const others = data.filter(({ self, state, confirmed }) => !self && state !== 'left' && !confirmed);
    const operators = Object.fromEntries(others.map((host) => [host.name, likelyLogin(login, host)]));
    if (isDeepStrictEqual(operators, context.operators ?? {})) return;
    context.operators = operators;
    changeContexts(env, ({ contexts }) => {
      for (const one of contexts) if (one.mesh === context.mesh) one.operators = operators;
    });
  } catch {
    return;
  }
}

/** Says how to go on when no host of the context answers. */
export function otherOperators({ hosts, operators }: Remembered): string {
  const commands = Object.entries(operators ?? {})
    .filter(([, login]) => !hosts.includes(login))
    .map(([name, login]) => `\`shoal context add ${shellWord(String(login))}\` for ${name}`);
  return `to use another operator host, run ${commands.join(', or ') || '`shoal context add ssh://USER@HOST`'}`;
}
