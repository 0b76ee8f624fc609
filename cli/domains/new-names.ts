/** Tells which new domains of a deploy do not answer yet. The deploy is made, so nothing here may fail it. */
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { writtenLabel } from '../../protocol/base/formats/access.ts';
import { DOMAINS_LABEL } from '../../protocol/base/formats/labels.ts';
import { fewOf } from '../../protocol/base/text/few-of.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';

/** How a deploy words a change of `shoal.host`, under `labels` and under `deploy.labels`. */
const OF_DOMAINS = /^host$|shoal\.host/;

export async function newNameNotes(
  context: Context,
  specs: readonly ServiceSpec[],
  results: readonly DeployResult[],
): Promise<string[]> {
  const routed = specs.filter((spec) => writtenLabel(spec, DOMAINS_LABEL)).map(({ Name }) => Name);
  const changed = results
    .filter(({ result, changes = [] }) => result === 'created' || changes.some((one) => OF_DOMAINS.test(one)))
    .flatMap(({ service }) => (routed.includes(service) ? service : []));
  if (changed.length === 0) return [];
  const { data } = await context
    .call('GET /domains', {})
    .catch((error) => (error instanceof CommandError ? { data: [] } : Promise.reject(error)));
  const late = data
    .filter(
      ({ state, routes }) => state !== 'ready' && routes.some(({ service }) => changed.includes(service)),
    )
    .map(({ name }) => name);
  if (late.length === 0) return [];
  return [`visitors may not reach ${fewOf(late)} yet: \`shoal domain ls\` shows what is still missing`];
}
