/** One host turns encryption on in a mesh without a setting, once that cuts nobody off (rule X11). */

import { flag } from '../../../base/wire/shape.ts';
import { beginCommandWrites } from '../../../model/services/write.ts';
import { isMeshEncryptionPending } from '../../../network/overlay/encrypted.ts';
import { haveAllShakenHands } from '../../../network/overlay/handshakes.ts';
import { MESH_SUBJECT } from '../../../views/problems/targets.ts';
import { storeEncryption } from '../../commands/objects/encryption.ts';
import type { Duty } from '../duty.ts';

/** It has no memory and no action. */
export const encryptionDuty: Duty = {
  type: 'encryption',
  shape: flag,
  timeoutMs: 0,
  longestPauseMs: 0,
  changesServices: true,
  subjects: (state) => (state.config.network && isMeshEncryptionPending(state) ? [MESH_SUBJECT] : []),
  newNotes: () => null,
  look(state) {
    if (state.commands.readOnly !== null || !haveAllShakenHands(state)) return null;
    beginCommandWrites(state);
    storeEncryption(state, { isOn: true });
    return null;
  },
};
