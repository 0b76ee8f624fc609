/** Labels a new host with its public address, by which public DNS names it. */
import { PUBLIC_ADDRESS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { isPublicIpv4 } from '../../../protocol/base/formats/public-address.ts';
import type { Context } from '../../connection/context.ts';
import { runWithAgent } from './facts.ts';
import type { ConnectedHost } from './members.ts';
import { quote } from './shell.ts';

/** `outer`: the host's address outside of NAT; `isFirst`: only the host itself knows the mesh. */
export async function labelPublicAddress(
  { context, shell, facts, given }: ConnectedHost & { context: Context; given: string[] },
  outer: string | undefined,
  isFirst: boolean,
): Promise<void> {
  const [host, address] = [facts.agent?.id ?? '', [outer ?? '', ...facts.addresses].find(isPublicIpv4)];
  if (!address || given.some((flag) => flag.includes(PUBLIC_ADDRESS_LABEL))) return;
  const command = `shoal host label ${quote(host)} ${PUBLIC_ADDRESS_LABEL}=${address}`;
  const body = { set: { [PUBLIC_ADDRESS_LABEL]: address } };
  const labelling = isFirst
    ? runWithAgent(shell, command).then(({ code }) => code === 0)
    : context.call('POST /hosts/:host/labels', { params: { host }, body }).then(() => true);
  // The host is a member by now, so nothing here may fail the command.
  if (!(await labelling.catch(() => false))) context.tell(`note: for public DNS, run \`${command}\``);
}
