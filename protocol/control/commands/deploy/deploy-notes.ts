/** Collects the notes of a deploy that compare it with the present state, so they are made before it is written. */

import { accessOf } from '../../../base/formats/access.ts';
import type { State } from '../../../base/state.ts';
import type { Content } from '../../../model/objects/files/content.ts';
import { volumeNotes } from '../../../model/volumes/notes.ts';
import { silenceNotes } from '../../../model/volumes/search.ts';
import { openPortNotes, stillPrivateNotes, userRuleNotes } from '../../../network/domains/access/notes.ts';
import { routesOf } from '../../../network/domains/routes.ts';
import { deepNameNotes } from '../../../network/domains/zones/deep-names.ts';
import type { Change, Step } from '../../guards/change.ts';
import { untouchedBy } from '../../guards/change.ts';
import type { Prepared } from '../objects/new-files.ts';
import { accessRuleNotes } from '../services/access-rules.ts';
import { routeNotes } from '../services/expose.ts';
import { refusedNotes } from './auto-updates.ts';
import { backupNotes } from './backups.ts';
import { defaultPortNotes } from './default-port.ts';
import { emptiedNotes } from './emptied-variables.ts';
import { folderNotes } from './folders.ts';
import { liveFolderNotes } from './live-folders.ts';
import { placementNotes } from './placement-notes.ts';
import { setByHandNotes } from './set-by-hand.ts';
import { socketNotes } from './socket-rights.ts';

interface DeployNotes {
  /** For each service of the change, in the same order. */
  ofEach: string[][];
  /** The same for notes that only a changed service gets. */
  ofVolumes: string[][];
  ofAll: string[];
}

export function notesBefore(
  state: State,
  change: Change,
  files: readonly Content[],
  ids: Prepared['ids'],
): DeployNotes {
  const { services } = change;
  const specs = services.map(({ spec }) => spec);
  const ofVolumes = services.map(({ held, spec }) => volumeNotes(state, held?.spec, spec));
  if (change.origin === 'restore')
    return { ofEach: services.map((step) => serviceNotes(state, change, step)), ofVolumes, ofAll: [] };
  const byHand = setByHandNotes(state, files, ids, specs);
  const ofEach = services.map((step, at) => [
    ...serviceNotes(state, change, step),
    ...(byHand[at] ?? []),
    ...emptiedNotes(step),
    ...folderNotes(state, change, step),
    ...liveFolderNotes(state, files, step),
  ]);
  const others = untouchedBy(state, change).map(({ spec }) => spec);
  return {
    ofEach,
    ofVolumes,
    ofAll: [...backupNotes(state, services), ...openPortNotes(state, specs, others)],
  };
}

const serviceNotes = (state: State, { findings }: Change, { held, spec }: Step): string[] => [
  ...socketNotes(held?.spec, spec),
  ...refusedNotes(state, held, spec),
  ...silenceNotes(state, spec, findings?.volumes),
  ...placementNotes(state, spec),
  ...(held ? routeNotes(held.spec, spec) : []),
  ...defaultPortNotes(spec),
  ...accessRuleNotes(spec),
  ...userRuleNotes(state, spec),
  ...stillPrivateNotes(state, spec, accessOf(spec)),
  ...newNames(held?.spec, spec).flatMap((name) => deepNameNotes(state, name)),
];

function newNames(held: Step['spec'] | undefined, spec: Step['spec']): string[] {
  const old = held ? routesOf(held).map(({ name }) => name) : [];
  return [...new Set(routesOf(spec).map(({ name }) => name))].filter((name) => !old.includes(name));
}
