/** Reads the mesh's setting for encryption between hosts. */

import type { State } from '../../base/state.ts';
import { loadObject } from '../../model/objects/store.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../model/objects/types/encryption.ts';

/** True if an operator has turned encryption on. Pairs of hosts may still be changing over. */
export const isMeshEncryptionOn = (state: State): boolean =>
  loadObject(state, encryptionType, ENCRYPTION_OBJECT_NAME)?.isOn === true;
