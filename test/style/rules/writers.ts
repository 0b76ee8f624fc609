import type { Plant, Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { lineOf, scripts } from '../tree.ts';

/** The judge ends what a change has begun: it writes the way back, or removes what was pruned. */
const CHANGE = /^protocol\/control\/(change\/|deploys\/(judge|undo)\.ts$)/;
/** The functions that write a specification. */
const WRITERS = [
  'createService',
  'writeChangedGroups',
  'writeServiceLabels',
  'writeServiceMode',
  'writePinnedDigest',
  'resumeUpdate',
  'writeOrHoldRelease',
  'amendPendingRelease',
  'dropPendingRelease',
  'restartDependants',
  'writeChangeStep',
];
/** Objects are stored in rows of the same kind, so their code removes them by the same function. */
const REMOVERS = /\/objects\/|\/new-files\.ts$/;
/** A write of one field group of a specification. The monitoring period is no part of it. */
const GROUP_WRITE =
  /writeGroup\([^;]*?(SERVICE_GROUPS\.(?!monitor|downtime)\w+|NEXT_RELEASE_GROUP|STOPPED_GROUP|labelGroup)/g;

function faultsOf({ path, text, code, imports }: Source): string[] {
  const isForbidden = (name: string): boolean =>
    WRITERS.includes(name) || (name === 'removeService' && !REMOVERS.test(path));
  const ofCore = imports.filter(({ target }) => target?.startsWith('protocol/'));
  const imported = ofCore.flatMap(({ names, line }) =>
    names.filter(isForbidden).map((name) => ({ name, line })),
  );
  const written = [...code.matchAll(GROUP_WRITE)].map(({ index, 1: name }) => ({
    name,
    line: lineOf(text, index),
  }));
  return [...imported, ...written].map(
    ({ name, line }) =>
      `${path}:${line}: writes a service by ${name}: describe a change, and call applyChange`,
  );
}

/** Rule C52. */
export const writers: Rule = {
  name: 'only applyChange writes the specification of a service',
  check: (tree) => {
    const others = scripts(tree, 'protocol', 'agent').filter(([path]) => !CHANGE.test(path));
    return { faults: others.flatMap(([path, text]) => faultsOf(sourceOf(path, text))), seen: others.length };
  },
  plants: [
    plant("import { writeChangedGroups } from './b.ts';", /a\.ts:1: writes a service by writeChangedGroups/),
    plant("import { removeService } from './b.ts';", /a\.ts:1: writes a service by removeService/),
    plant(
      'writeGroup(state, id, SERVICE_GROUPS.mode, mode);',
      /a\.ts:1: writes a service by SERVICE_GROUPS\.mode/,
    ),
  ],
};

function plant(text: string, fault: RegExp): Plant {
  return { what: text, files: { 'protocol/a.ts': `${text}\n` }, fault };
}
