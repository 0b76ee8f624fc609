/** Labels a new host with its public address, by which public DNS names it. */
import { PUBLIC_ADDRESS_LABEL } from '../../protocol/shared/labels.ts';
import { isPublic } from '../../protocol/shared/public-address.ts';
import type { Context } from '../context.ts';
import { runWithAgent } from './facts.ts';
import type { Reached } from './members.ts';
import { quote } from './shell.ts';

/** `outer`: the host's address outside of NAT; `isFirst`: only the host itself knows the mesh. */
export async function labelPublicAddress(
  { context, shell, facts, given }: Reached & { context: Context; given: string[] },
  outer: string | undefined,
  isFirst: boolean,
): Promise<void> {
  const [host, address] = [facts.agent?.id ?? '', [outer ?? '', ...facts.addresses].find(isPublic)];
  if (!address || given.some((flag) => flag.includes(PUBLIC_ADDRESS_LABEL))) return;
  if (isFirst)
    await runWithAgent(shell, `shoal host label ${quote(host)} ${PUBLIC_ADDRESS_LABEL}=${address}`);
  else
    await context.call('POST /hosts/:host/labels', {
      params: { host },
      body: { set: { [PUBLIC_ADDRESS_LABEL]: address } },
    });
}
