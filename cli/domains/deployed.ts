/** Checks after a deploy that visitors reach its services by their domains (rule E24). */
import type { DomainInfo, VisitInfo } from '../../protocol/base/contract/domains.ts';
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import { faultLines } from '../../protocol/base/formats/domains.ts';
import { fewOf } from '../../protocol/base/text/few-of.ts';
import type { Context } from '../context.ts';
import { CommandError, EXIT } from '../failure.ts';
import { oneLine } from '../output/output.ts';
import { watchDomains } from './wait.ts';

/** How a deploy words a change of `shoal.host`, under `labels` and under `deploy.labels`. */
const OF_DOMAINS = /^host$|shoal\.host/;
const VISIT_MS = 15_000;
const CERTIFICATE_MS = 120_000;

export type Deployed = Pick<DeployResult, 'service' | 'result' | 'changes'>;

/** The change is made, so an agent that is old or does not answer must not fail the command. */
const orNone = <T>(asked: Promise<{ data: T[] }>): Promise<T[]> =>
  asked.then(
    ({ data }) => data,
    (error) => (error instanceof CommandError ? [] : Promise.reject(error)),
  );

export const visitDomains = (context: Context, name: string): Promise<VisitInfo[]> =>
  orNone(context.call('GET /visits/:name', { params: { name }, deadlineMs: VISIT_MS }));

/** Prints why applications reject their domains, and returns the exit code. */
export function tellRejected(context: Context, visits: readonly VisitInfo[]): number {
  const faults = visits.flatMap(({ faults }) => faults);
  for (const fault of faults) context.tell(`shoal: ${oneLine(fault)}`);
  return faults.length > 0 ? EXIT.failed : EXIT.done;
}

const namesOf = (domains: readonly DomainInfo[]): string[] => domains.map(({ name }) => name);

/** A name whose DNS leads elsewhere fails nothing, since people deploy first and switch their records afterwards. */
async function untilAnswering(context: Context, names: string[], timeoutMs: number): Promise<number> {
  const all = await orNone(context.call('GET /domains', {}));
  const late = all.filter(({ name, state }) => names.includes(name) && state !== 'ready');
  const elsewhere = namesOf(late.filter(({ pointsHere }) => !pointsHere));
  if (elsewhere.length > 0)
    context.tell(
      `note: visitors may not reach ${fewOf(elsewhere)} yet: \`shoal domain ls\` shows what is still missing`,
    );
  const awaited = namesOf(late.filter(({ pointsHere }) => pointsHere));
  if (awaited.length === 0) return EXIT.done;
  const watched = await watchDomains(context, awaited, timeoutMs);
  const dark = watched.filter(({ state, hosts }) => state === 'failed' || hosts.length === 0);
  if (dark.length === 0) return EXIT.done;
  context.tell(
    `shoal: the services are deployed, but visitors cannot reach ${fewOf(namesOf(dark))} yet: \`shoal domain ls\` shows the progress`,
  );
  for (const line of faultLines(dark)) context.tell(oneLine(line));
  return EXIT.failed;
}

/** Returns the exit code. Unchanged services count too, so that repeating a failed deploy does not make it succeed. */
export async function checkDeployedDomains(
  context: Context,
  stack: string,
  results: readonly Deployed[],
  timeoutMs = CERTIFICATE_MS,
): Promise<number> {
  const deployed = results.map(({ service }) => service);
  const ofStack = await visitDomains(context, `stack:${stack}`);
  const visits = ofStack.filter(({ service }) => deployed.includes(service));
  const withNewNames = results
    .filter(({ result, changes = [] }) => result === 'created' || changes.some((one) => OF_DOMAINS.test(one)))
    .map(({ service }) => service);
  const names = visits
    .filter(({ service, lacksCertificate }) => lacksCertificate || withNewNames.includes(service))
    .map(({ name }) => name);
  return (
    tellRejected(context, visits) ||
    (names.length > 0 ? untilAnswering(context, names, timeoutMs) : EXIT.done)
  );
}
