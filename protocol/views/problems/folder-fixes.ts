/** Lists the fixes for a task that waits only for the files of its bind mounts (rules D6, D25). */

import { emptiedFoldersOn } from '../../auction/candidates/empty-folders.ts';
import { hostNeedsOf, staticHostFacts } from '../../auction/filters/feasible.ts';
import type { Fix } from '../../base/contract/problems.ts';
import { isSystemPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shellQuote } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostBody, hostName, presentHosts } from '../../membership/verdict/view.ts';
import { neededFoldersOf } from '../../model/services/needed-folders.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { readOnlyBindsOf } from '../../model/services/read-folders.ts';
import { singleSlotForecast } from '../queries/open-task.ts';
import { hostReturnFix } from './data-fixes.ts';

/** A host that is away may not have looked yet. */
function mayHaveFiles(state: State, host: HostId, path: string): boolean {
  const { lacks = [], emptyFolders = [] } = hostBody(state, host) ?? {};
  return ![...lacks, ...emptyFolders].includes(`path:${path}`);
}

/** An empty folder, as Compose would create it, is offered only if no host may have the files. */
function fixesOn(state: State, service: Service, host: HostId, paths: string[]): Fix[] {
  const name = hostName(state, host);
  const holders = presentHosts(state).filter((one) => paths.some((path) => mayHaveFiles(state, one, path)));
  const copy = fixWithoutCommand(`copy the files of ${paths.join(', ')} to ${name}, or mount them there`);
  if (holders.length > 0) {
    const returns = isGlobal(service.spec) ? [] : holders.flatMap((one) => hostReturnFix(state, one) ?? []);
    return [...returns.slice(0, 1), copy];
  }
  const created = paths.length === 1 ? 'an empty folder' : 'empty folders';
  const command = `mkdir -p ${paths.map(shellQuote).join(' ')}`;
  const does = `creates ${created}, if you run it as root on ${name}: do that only if your project has no files there`;
  return [copy, { command, does, loses: null }];
}

export function folderFixes(state: State, service: Service, slot: Slot): Fix[] {
  const written = neededFoldersOf(state.table, service.id, service.spec);
  const { requirements } = hostNeedsOf(service, written.length > 0 ? [] : [service]);
  const read = readOnlyBindsOf(service.spec).flatMap(({ Source }) => (isSystemPath(Source) ? [] : Source));
  const folders = [...read, ...written];
  const forecast = folders.length > 0 && singleSlotForecast(state, service)(slot);
  if (!forecast || forecast.expected !== null) return [];
  for (const { host, filter } of forecast.refused) {
    const emptied = emptiedFoldersOn(state, host, service).map(({ path }) => `path:${path}`);
    const lacks = [...staticHostFacts(state, host).lacks, ...emptied];
    const missing = requirements.filter((one) => lacks.includes(one));
    const paths = [...new Set(folders)].filter((path) => missing.includes(`path:${path}`));
    if (filter === 'things' && paths.length > 0 && paths.length === missing.length)
      return fixesOn(state, service, host, paths);
  }
  return [];
}
