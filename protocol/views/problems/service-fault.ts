/** A service has lost its published port or its name to an older one. */
import { lostPortText, type ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

export const serviceFault: Check<ServiceReport> = (state, { service }) => {
  const { name, ownName, conflict } = service;
  const port = lostPortText(state, service);
  if (port === null && conflict === null) return null;
  return {
    kind: 'service-fault',
    severity: port === null ? 'warning' : 'critical',
    text:
      port === null
        ? `two services have the name ${ownName}`
        : `${name} is not reachable on its published port`,
    cause: port ?? 'both were created at the same time, or on two sides of a network split',
    done: port === null ? `shoal has renamed the newer one to ${name}` : null,
    command: shoal('service', 'ls'),
  };
};
