/**
 * Remembers the operator hosts of a mesh, so that this machine can go on when the hosts of its context are
 * gone.
 */

import type { AnswerFreshness, HostInfo } from '../../../protocol/base/contract/api.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { readPublicAddresses } from '../../../protocol/base/formats/public-address.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import type { Client } from '../client/client.ts';
import { readSshAddress } from '../ssh/address.ts';
import { changeContexts, type SavedContext } from './store.ts';

/** A host that joined by itself has no saved login. It probably has the same user as the host in use. */
export function likelyLogin(remote: string, host: HostInfo): string {
  const { user } = readSshAddress(remote, 'the address');
  const labelled = readPublicAddresses(host.labels[PUBLIC_ADDRESS_LABEL] ?? '')?.find(
    (one) => !one.includes(':'),
  );
  return `ssh://${user === null ? '' : `${user}@`}${labelled ?? host.address}`;
}

/**
 * Returns a text that changes with the mesh's members, which every answer lists, and once a day, since roles
 * and labels may change too.
 */
export function membersStamp({ hosts }: AnswerFreshness): string {
  const ids = hosts.map(({ id }) => id).sort();
  return `${new Date().toISOString().slice(0, 10)} ${ids.join(' ')}`;
}

/** `client` is connected to `login`. Never rejects, since the command works without this. */
export async function learnOperators(
  client: Client,
  login: string,
  context: SavedContext,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const hosts = await client.call('GET /hosts', {}).then(
    ({ data }) => data,
    () => [],
  );
  // Only workers have `confirmed`.
  const others = hosts.filter(({ self, state, confirmed }) => !self && state !== 'left' && !confirmed);
  if (hosts.length > 0)
    context.operators = Object.fromEntries(others.map((host) => [host.name, likelyLogin(login, host)]));
  const { mesh, operators, stamp } = context;
  tryOr(undefined, () =>
    changeContexts(env, ({ contexts }) => {
      for (const one of contexts) if (one.mesh === mesh) Object.assign(one, { operators, stamp });
    }),
  );
}

/** Says how to go on when no host of the context answers. */
export function otherOperatorsAdvice({ hosts, operators }: SavedContext): string {
  const commands = Object.entries(operators ?? {})
    .filter(([, login]) => !hosts.includes(login))
    .map(([name, login]) => `\`${shoalCommand('context', 'add', String(login))}\` for ${name}`);
  return `to use another operator host, run ${commands.join(', or ') || '`shoal context add ssh://USER@HOST`'}`;
}
