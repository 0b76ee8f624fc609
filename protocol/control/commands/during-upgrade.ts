/**
 * While a member runs an older release, this host takes no new specification or setting. Everything that
 * keeps services up goes on, and so does every removal (rule K6).
 */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import type { Command, DeployCommand } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { sameValue } from '../../base/wire/same.ts';
import { readIfValid } from '../../base/wire/shape.ts';
import { hostsToUpgrade } from '../../membership/verdict/level.ts';
import { hostArgument, hostState, sortedNames } from '../../membership/verdict/view.ts';
import { FILES_API_TYPES, objectTypeNamed } from '../../model/objects/index.ts';
import { loadObject } from '../../model/objects/store.ts';
import { accessRuleType } from '../../model/objects/types/access.ts';

const MAX_NAMED_HOSTS = 8;
const WAITS = true;
const GOES_ON = false;

type Name = Command['command'];
type Answer<Of extends Name> = boolean | ((command: Command & { command: Of }, state: State) => boolean);

/** Whether each command waits for the end of an upgrade. Types of objects answer in their `isSetting`. */
const WAITS_FOR_UPGRADE: { [Of in Name]: Answer<Of> } = {
  deploy: (command, state) => !onlyScales(state, command),
  update: ({ change: { image, envAdd, envRemove, force } }) =>
    Boolean(image || envAdd?.length || envRemove?.length || force),
  rollback: WAITS,
  rollbackStack: WAITS,
  storeStackFile: WAITS,
  notePull: WAITS,
  expose: WAITS,
  editFile: WAITS,
  createNetwork: WAITS,
  addUser: WAITS,
  grant: WAITS,
  setFile: ({ file }) => FILES_API_TYPES[file.kind].isSetting,
  putObject: (command, state) =>
    (objectTypeNamed(command.type)?.isSetting ?? WAITS) && !onlyRemovesVisitors(state, command),
  // A rotation removes the invites of Docker's clients.
  editCluster: ({ rotated }) => rotated.length === 0,

  // Services
  scale: GOES_ON,
  stop: GOES_ON,
  start: GOES_ON,
  restartTask: GOES_ON,
  runJob: GOES_ON,
  setGuest: GOES_ON,

  // Removals. A user's keys can be replaced, since one of them may have been stolen.
  removeServices: GOES_ON,
  removeStack: GOES_ON,
  unexpose: GOES_ON,
  removeFile: GOES_ON,
  removeNetwork: GOES_ON,
  removeObject: GOES_ON,
  removeInvites: GOES_ON,
  removeUser: GOES_ON,
  updateUser: GOES_ON,
  revoke: GOES_ON,

  // Hosts. The replacement of a lost host needs an invite and labels.
  recordInvite: GOES_ON,
  editHost: GOES_ON,
  setAvailability: GOES_ON,
  setHostLabels: GOES_ON,
  removeHost: GOES_ON,
  goodbye: GOES_ON,
  shutDown: GOES_ON,
  leave: GOES_ON,

  // Data
  requestBackup: GOES_ON,
  renewBackups: GOES_ON,
  settleRestore: GOES_ON,
  standbyHeld: GOES_ON,
  standbySent: GOES_ON,
  takeOver: GOES_ON,
  acceptTakeover: GOES_ON,
  keepFailover: GOES_ON,
  undoFailover: GOES_ON,
  useVolume: GOES_ON,
  moveVolumes: GOES_ON,
  revertVolume: GOES_ON,
  forgetVolume: GOES_ON,
  loseVolume: GOES_ON,
  endVolume: GOES_ON,
  nameTasks: GOES_ON,
  assignVolume: GOES_ON,
  volumeArrived: GOES_ON,
  volumeAside: GOES_ON,
  volumeGone: GOES_ON,
  volumeRestored: GOES_ON,

  // Reports
  mute: GOES_ON,
  dismiss: GOES_ON,
  recordRequest: GOES_ON,
};

/** `docker service scale` sends the whole specification, with another number of replicas. */
function onlyScales(state: State, { edit, services: [spec] }: DeployCommand): boolean {
  const held = typeof edit === 'object' && !edit.isRollback ? state.services.get(edit.id) : undefined;
  if (!held?.spec.Mode?.Replicated || !spec?.Mode?.Replicated) return false;
  return sameValue({ ...spec, Mode: held.spec.Mode }, held.spec);
}

/** `shoal access set --rm-user` stores the whole rule again, with fewer users. */
function onlyRemovesVisitors(
  state: State,
  { type, name, value }: Command & { command: 'putObject' },
): boolean {
  const held = type === accessRuleType.type ? loadObject(state, accessRuleType, name) : undefined;
  const given = held && readIfValid(accessRuleType.shape, value, type);
  if (!held || !given) return false;
  const remaining = held.users.filter((user) => given.users.some((one) => one.name === user.name));
  return sameValue(given, { ...held, users: remaining });
}

export function refuseDuringUpgrade(state: State, command: Command): Failure | null {
  const answer = WAITS_FOR_UPGRADE[command.command] as Answer<Name>;
  const waits = typeof answer === 'function' ? answer(command, state) : answer;
  return waits ? unfinishedUpgradeFailure(state) : null;
}

/**
 * Returns null if all members run this release or a later one. A procedure that ends with a deploy asks this
 * before it changes anything.
 */
export function unfinishedUpgradeFailure(state: State): Failure | null {
  const hosts = hostsToUpgrade(state);
  if (hosts.length === 0) return null;
  const names = (some: HostId[]): string => shortList(sortedNames(state, some), MAX_NAMED_HOSTS);
  const words = (some: HostId[]): string[] => some.map((host) => hostArgument(state, host)).sort();
  const alive = hosts.filter((host) => hostState(state, host) === 'alive');
  const away = hosts.filter((host) => !alive.includes(host));
  const fixes = [];
  if (away.length > 0)
    fixes.push(
      `start and upgrade ${names(away)}, or remove ${away.length > 1 ? 'them' : 'it'} with \`${shoalCommand('host', 'rm', ...words(away))}\``,
    );
  if (alive.length > 0) fixes.push(`run \`${shoalCommand('host', 'upgrade', ...words(alive))}\``);
  const verb = hosts.length > 1 ? 'run' : 'runs';
  return failure(
    'NOT_ALLOWED',
    `deploys and new settings have to wait while ${names(hosts)} ${verb} an older release of shoal: ${fixes.join('; then ')}`,
  );
}
