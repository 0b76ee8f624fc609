/** The words of `shoal why`, which the console shares. */
import type { PlacementInfo } from '../contract/why.ts';

/** The first sentence says what is the matter with a task or, if nothing is, why it has its host. */
export function explainPlacement(info: PlacementInfo): string[] {
  const { task, state, holder, message, choice, decidedBy, updateFailure } = info;
  if (updateFailure !== undefined)
    return [
      `${task} fails in its new version: ${updateFailure}`,
      `The former version is ${state} on ${holder}`,
    ];
  const subject = holder === null ? `${task} is ${state}` : `${task} is ${state} on ${holder}`;
  if (message === null && choice) return [`${subject}, ${choice}`];
  const lead = message === null ? subject : `${subject}: ${message}`;
  if (choice) return [lead, `It was placed on ${holder}, ${choice}`];
  return decidedBy ? [lead, decidedBy.text] : [lead];
}

/** Lists the hosts that could take the task, best first. */
export function candidateHostsOf({ bids, loads, refused }: PlacementInfo) {
  const others = loads.filter(({ host }) => !refused.some((one) => one.host === host));
  const ranked = bids.toSorted((a, b) => b.score - a.score);
  const names = new Set([...ranked, ...others].map(({ host }) => host));
  return [...names].map((host) => ({
    ...loads.find((one) => one.host === host),
    host,
    isChosen: bids.some((bid) => bid.host === host && bid.won),
  }));
}
