/** A service has lost its published port or its name to an older one. */
import { shoalCommand } from '../../base/text/shell-word.ts';
import { portConflictMessage, type ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const portOrNameClashProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const { name, ownName, conflict } = service;
  const port = portConflictMessage(state, service);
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
    command: shoalCommand('service', 'ls'),
  };
};
