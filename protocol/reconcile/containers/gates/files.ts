import { isFileVersionReadable } from '../../../model/objects/files/content.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/** Waits for configs and secrets, whose rows may come later than those of their service. */
export const configsAndSecretsGate: StartGate = (state, { plan }) =>
  (plan().files ?? []).every(({ version }) => isFileVersionReadable(state, version))
    ? 'go'
    : waitAtGate('its configs and secrets to reach this host');
