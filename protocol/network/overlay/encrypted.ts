/** Reads the mesh's setting for encryption between hosts. */

import type { State } from '../../base/state.ts';
import { loadObject, objectsNamed } from '../../model/objects/store.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../model/objects/types/encryption.ts';

/** True if encryption is turned on. Pairs of hosts may still be changing over. */
export const isMeshEncryptionOn = (state: State): boolean =>
  loadObject(state, encryptionType, ENCRYPTION_OBJECT_NAME)?.isOn === true;

/** True if neither "on" nor "off" is stored. Encryption then turns on as soon as it can (rule X11). */
export const isMeshEncryptionPending = (state: State): boolean =>
  objectsNamed(state, encryptionType, ENCRYPTION_OBJECT_NAME).length === 0;
