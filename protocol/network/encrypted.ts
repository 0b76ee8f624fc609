/** Reads the mesh's setting for encryption between hosts. */
import { read } from '../objects/store.ts';
import { encryption, OVERLAY } from '../objects/types/encryption.ts';
import type { State } from '../state.ts';

/** True if an operator has turned encryption on. Pairs of hosts may still be changing over. */
export const isEncrypted = (state: State): boolean => read(state, encryption, OVERLAY)?.isOn === true;
