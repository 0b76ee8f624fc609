/**
 * Finds a new writable bind mount whose folder a task would not find (rule D6). Compose creates it,
 * but Swarm starts no task, so a file for Swarm counts on the files that are there.
 */

import { isBindPath } from '../../base/formats/folder.ts';
import { hasTemplate } from '../../base/formats/templates.ts';
import { shellQuote } from '../../base/text/shell-word.ts';
import { isDrained, sortedNames } from '../../membership/verdict/view.ts';
import { bindsPath } from '../../model/services/options/mounts.ts';
import { isGlobal } from '../../model/services/read.ts';
import { volumeExists } from '../../model/volumes/home.ts';
import { writtenSourcesOf } from '../../model/volumes/of-slot.ts';
import { hostsMeetingConstraints } from '../../views/queries/platforms.ts';
import { type ChangeGuard, type ChangeStep, faultsPerService } from './change.ts';

export const addedFoldersOf = ({ held, spec }: ChangeStep): string[] =>
  writtenSourcesOf(spec).filter(
    (path) => isBindPath(path) && !hasTemplate(path) && !(held && bindsPath(held.spec, path)),
  );

export const missingFolderGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, (step) => {
    const { spec } = step;
    const added = addedFoldersOf(step);
    if (added.length === 0 || change.isRollback) return null;
    const able = hostsMeetingConstraints(state, spec).flatMap(({ host }) =>
      isDrained(state, host) ? [] : host,
    );
    const answers = (change.facts?.volumes?.folders ?? []).filter(({ host }) => able.includes(host));
    return added.map((path) => {
      // The task waits for the host that has the data.
      if (!isGlobal(spec) && volumeExists(state, path)) return null;
      const lacking = answers.flatMap(({ host, missing }) => (missing?.includes(path) ? host : []));
      if (lacking.length === 0 || (!isGlobal(spec) && lacking.length < answers.length)) return null;
      const where = isGlobal(spec) ? 'there' : 'on the host that is to run it';
      return `${path} does not exist on ${sortedNames(state, lacking).join(', ')}: put its files ${where}, or run \`mkdir -p ${shellQuote(path)}\` there to start empty`;
    });
  });
