/** Turns encryption between hosts on or off. */

import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { HOST_SITE_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { SITES_NEED_ENCRYPTION_TEXT } from '../../../base/words/encryption.ts';
import { hostsWithConfirmedSite } from '../../../membership/verdict/behind-nat.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { hasSites, siteOf } from '../../../membership/verdict/sites.ts';
import { isHostJoining } from '../../../membership/verdict/unproven.ts';
import { deleteObject, saveObject } from '../../../model/objects/store.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../../model/objects/types/encryption.ts';
import {
  cannotEncryptText,
  encryptionProgress,
  listHostNames,
  whyMeshCannotEncrypt,
} from '../../../network/overlay/changeover.ts';
import { isMeshEncryptionOn } from '../../../network/overlay/encrypted.ts';
import { networksToEncrypt } from '../../../network/overlay/needs-encryption.ts';

/** `value` may come from a backup, so `put` checks its shape. */
export function setEncryption(state: State, name: string, value: unknown): Failure | null {
  const { isOn } = Object(value);
  const refusal = isOn === true ? refuseOn(state) : isMeshEncryptionOn(state) ? refuseOff(state) : null;
  return refusal ?? storeEncryption(state, value, name);
}

/** Stores the setting, whether the hosts can follow it or not. */
export function storeEncryption(state: State, value: unknown, name = ENCRYPTION_OBJECT_NAME): Failure | null {
  const wasOn = isMeshEncryptionOn(state);
  const { isOn } = Object(value);
  const refusal = saveObject<unknown>(state, encryptionType, name, value);
  if (!refusal && isOn !== wasOn)
    emitEvent(state, { kind: isOn ? 'encryption.on' : 'encryption.off', host: null, by: state.self });
  return refusal;
}

/** Leaves the mesh without a setting, so that encryption turns on once it can (rule X11). */
export function forgetEncryption(state: State): { removed: string } | Failure {
  const refusal = refuseOff(state);
  if (refusal) return refusal;
  if (isMeshEncryptionOn(state)) emitEvent(state, { kind: 'encryption.off', host: null, by: state.self });
  deleteObject(state, encryptionType, ENCRYPTION_OBJECT_NAME);
  return { removed: ENCRYPTION_OBJECT_NAME };
}

function refuseOn(state: State): Failure | null {
  // `init` and `join` give the command before this host's network starts, and have looked for WireGuard
  // themselves.
  const { members, unable } = encryptionProgress(state);
  const isEntering =
    state.config.network && isHostJoining(state, state.self) && (members.length === 1 || hasSites(state));
  const others = unable.filter((host) => host !== state.self);
  const obstacle = isEntering ? cannotEncryptText(state, others) : whyMeshCannotEncrypt(state);
  return obstacle === null ? null : failure('NOT_ALLOWED', obstacle);
}

function refuseOff(state: State): Failure | null {
  const sited = hostsWithConfirmedSite(state).filter((host) => siteOf(state, host) !== '');
  if (sited.length > 0)
    return failure(
      'BUSY',
      `${SITES_NEED_ENCRYPTION_TEXT}: if all hosts are on one network, first run \`${shoalCommand('host', 'label', 'HOST', '--rm', HOST_SITE_LABEL)}\` for ${listHostNames(state, sited)}`,
    );
  const networks = networksToEncrypt(state);
  if (networks.length === 0) return null;
  return failure(
    'BUSY',
    `encryption cannot be turned off while the option \`encrypted\` is set on ${shortList(networks)}: deploy again without that option, or remove such a network with \`docker network rm\``,
  );
}
