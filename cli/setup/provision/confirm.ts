/** Confirms the name and labels that `shoal host add` has given to a worker, so that they count for secrets (rule S3). */
import type { PingInfo } from '../../../protocol/base/contract/api.ts';
import { CONFIRMED_LABEL_PREFIX } from '../../../protocol/base/formats/labels.ts';
import type { Context } from '../../connection/context.ts';
import { flagValue, labelsIn } from './flags.ts';

/** `given` has the agent's flags from the command line. Returns true if something new was confirmed. */
export async function confirmWorker(
  context: Context,
  agent: Pick<PingInfo, 'id' | 'host'>,
  given: readonly string[],
  hasJoined: boolean,
): Promise<boolean> {
  // A member may have changed its name since it joined.
  const name = flagValue('--name', given) ?? (hasJoined ? agent.host : undefined);
  const facts = labelsIn(given).map(([key, value]): [string, string] => [`node.labels.${key}`, value]);
  if (name !== undefined) facts.push(['node.hostname', name]);
  if (facts.length === 0) return false;
  const params = { host: agent.id ?? '' };
  const { confirmed } = (await context.call('GET /hosts/:host', { params })).data;
  const news = facts.filter(([subject, value]) => confirmed && confirmed[subject] !== value);
  if (news.length === 0) return false;
  const set = Object.fromEntries(news.map(([subject, value]) => [CONFIRMED_LABEL_PREFIX + subject, value]));
  await context.call('POST /hosts/:host/labels', { params, body: { set } });
  return true;
}
