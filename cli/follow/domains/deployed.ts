/** Checks after a deploy that visitors reach its services by their domains (rule E24). */

import type { DomainInfo } from '../../../protocol/base/contract/domains.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { faultLines } from '../../../protocol/base/formats/domains.ts';
import { fewOf } from '../../../protocol/base/text/few-of.ts';
import { hasChange } from '../../../protocol/base/words/older.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { orLast } from '../wait/look.ts';
import { areAccepted, visitDomains } from './rejected.ts';
import { watchWithHttps } from './wait.ts';

const CERTIFICATE_MS = 120_000;

export type Deployed = Pick<DeployResult, 'service' | 'result' | 'changes' | 'changeList'>;

const namesOf = (all: readonly { name: string }[]): string[] => all.map(({ name }) => name);

const isDark = ({ state, hosts, failsHttps = false }: DomainInfo): boolean =>
  state === 'failed' || hosts.length === 0 || failsHttps;

/** A name whose DNS leads elsewhere only gets a note, since people deploy first and switch their records afterwards. */
async function namesToAwait(context: Context, names: string[], newNames: string[]): Promise<string[]> {
  const answer = await orLast(context.call('GET /domains', {}), null);
  if (!answer) return [];
  // Hosts beyond a partition may well serve a name that has its certificate already.
  const isSurelyDark = (one: DomainInfo): boolean =>
    isDark(one) && (answer.freshness.silent.length === 0 || (!one.isPlain && !one.certificate));
  const late = answer.data.filter((one) =>
    newNames.includes(one.name)
      ? one.state !== 'ready' || isDark(one)
      : one.pointsHere && names.includes(one.name) && isSurelyDark(one),
  );
  const elsewhere = namesOf(late.filter(({ pointsHere }) => !pointsHere));
  if (elsewhere.length > 0)
    context.tell(
      `note: visitors may not reach ${fewOf(elsewhere)} yet: \`shoal domain ls\` shows what is still missing`,
    );
  return namesOf(late.filter(({ pointsHere }) => pointsHere));
}

/** Returns false, and says why, if they do not. Unchanged services count too, so that repeating a failed deploy does not make it succeed. */
export async function domainsAnswer(
  context: Context,
  stack: string,
  results: readonly Deployed[],
  timeoutMs = CERTIFICATE_MS,
): Promise<boolean> {
  const ofStack = await visitDomains(context, `stack:${stack}`);
  const visitsOf = (some: readonly Deployed[]) =>
    ofStack.filter(({ service }) => some.some((one) => one.service === service));
  const visits = visitsOf(results);
  if (visits.length === 0) return true;
  if (!areAccepted(context, visits)) return false;
  const withNewNames = results.filter((one) => one.result === 'created' || hasChange(one, 'domains'));
  const awaited = await namesToAwait(context, namesOf(visits), namesOf(visitsOf(withNewNames)));
  if (awaited.length === 0) return true;
  const dark = (await watchWithHttps(context, awaited, timeoutMs)).filter(isDark);
  if (dark.length === 0) return true;
  context.tell(
    `shoal: the services are deployed, but visitors cannot reach ${fewOf(namesOf(dark))}: see \`shoal domain ls\``,
  );
  for (const line of faultLines(dark)) context.tell(oneLine(line));
  return false;
}
