import { isHere } from '../../../model/objects/files/content.ts';
import { type Gate, waitFor } from './gate.ts';

/** Waits for configs and secrets, whose rows may come later than those of their service. */
export const files: Gate = (state, { plan }) =>
  (plan().files ?? []).every(({ version }) => isHere(state, version))
    ? 'go'
    : waitFor('its configs and secrets to reach this host');
