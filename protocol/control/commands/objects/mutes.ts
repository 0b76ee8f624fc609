/** Mutes present problems for a time, and dismisses present risks (rule U9). */
import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { didYouMean } from '../../../base/text/nearest.ts';
import { MAX_DATE_MS } from '../../../base/time.ts';
import { mutesOf } from '../../../model/objects/mutes.ts';
import { deleteObject, loadObjects, saveObject } from '../../../model/objects/store.ts';
import { muteType } from '../../../model/objects/types/mute.ts';
import { listProblems } from '../../../views/problems/index.ts';
import { listRisks } from '../../../views/risks/index.ts';

type Result = { names: string[] } | Failure;

const partsOf = (key: string): string[] => [
  key,
  key.slice(0, key.indexOf(':')),
  key.slice(key.indexOf(':') + 1),
];

export function muteProblems(state: State, { name, forMs }: Extract<Command, { command: 'mute' }>): Result {
  const present = listProblems(state).map(({ kind, subject }) => `${kind}:${subject.name}`);
  if (forMs === 0) {
    const muted = [...mutesOf(state)].flatMap(([key, until]) => (until < MAX_DATE_MS ? key : []));
    return write(state, muted, name, null, 'muted problem', 'shoal alerts');
  }
  return write(state, present, name, Math.floor(state.wall + forMs), 'problem', 'shoal alerts');
}

export function dismissRisks(
  state: State,
  { name, stack, isDismissed }: Extract<Command, { command: 'dismiss' }>,
): Result {
  const present = listRisks(state, stack).flatMap(({ kind, subjects }) =>
    subjects.map((subject) => `${kind}:${subject}`),
  );
  return write(state, present, name, isDismissed ? MAX_DATE_MS : null, 'risk', 'shoal status --all');
}

/** Writes or removes the mutes of those keys whose kind, subject or both are named. */
function write(
  state: State,
  keys: string[],
  name: string,
  until: number | null,
  noun: string,
  lister: string,
): Result {
  const names = [...new Set(keys.filter((key) => partsOf(key).includes(name)))];
  if (names.length === 0)
    return failure(
      'NOT_FOUND',
      `no ${noun} is named ${name}${didYouMean(name, keys.flatMap(partsOf)) || `: \`${lister}\` lists them`}`,
    );
  const lasting = mutesOf(state);
  if (until !== null && new Set([...lasting.keys(), ...names]).size > (muteType.most ?? 0))
    return failure(
      'BAD_REQUEST',
      `a mesh can have at most ${muteType.most} mutes and dismissed risks: remove some`,
    );
  for (const held of loadObjects(state, muteType))
    if (!lasting.has(held.name)) deleteObject(state, muteType, held.name);
  for (const key of names)
    if (until === null) deleteObject(state, muteType, key);
    else saveObject(state, muteType, key, { until });
  return { names };
}
