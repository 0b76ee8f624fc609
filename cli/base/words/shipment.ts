/** Says who has shipped a deploy or a version, and how that has ended. */
import type { DeployVerdict, ServiceVersionInfo } from '../../../protocol/base/contract/results.ts';
import type { StackDeployInfo } from '../../../protocol/base/contract/stacks.ts';

export type Shipped = StackDeployInfo | ServiceVersionInfo;

/** The longest name that fits into a table. */
const MAX_NAME = 24;

function shortened(name: string): string {
  const characters = [...name];
  return characters.length > MAX_NAME ? `${characters.slice(0, MAX_NAME - 1).join('')}…` : name;
}

/** Returns a text such as `GIT NAME (root on alpha)`, with the parts that are known. */
export function shipperText({ author, caller, user, by }: Shipped): string {
  const names = [...new Set([caller, user])].filter(Boolean).join(' as ');
  const account = [names, by].filter(Boolean).join(' on ');
  if (!author) return account;
  return account ? `${shortened(author)} (${account})` : shortened(author);
}

export function failureCauseOf(shipped: Shipped): string | undefined {
  return 'image' in shipped ? (shipped.why ?? shipped.failed ?? shipped.updateFailure) : shipped.why;
}

/** Versions that 0.8 has stored have no verdict, but may have failed. */
export const shownVerdictOf = (shipped: Shipped): DeployVerdict | undefined =>
  shipped.verdict ?? (failureCauseOf(shipped) === undefined ? undefined : 'failed');

export const verdictText = (verdict: DeployVerdict): string => (verdict === 'open' ? 'in progress' : verdict);
