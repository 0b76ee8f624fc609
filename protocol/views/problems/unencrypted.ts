/** Encryption is on and a host does not follow, or it is off and the network of a service asks for it. */
import type { HostId } from '../../base/identity.ts';
import { encryptedNetworks } from '../../network/overlay/needs-encryption.ts';
import { encryptionFault, unmetEncryptionText } from '../queries/encryption.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type ProblemCheck, shoalCommand } from './finding.ts';

export const unencryptedHostProblem: ProblemCheck<HostId> = (state, host) => {
  const fault = encryptionFault(state, host);
  if (!fault) return null;
  const { isCutOff, text, cause } = fault;
  return {
    kind: isCutOff ? 'cut-off' : 'unencrypted',
    severity: isCutOff ? 'critical' : 'warning',
    text,
    cause,
    done: isCutOff ? 'the other hosts do not send it unencrypted packets' : null,
    command: shoalCommand('doctor', '--network'),
  };
};

export const unencryptedServiceProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const cause = unmetEncryptionText(state, encryptedNetworks(service.spec));
  if (cause === null) return null;
  const text = `the traffic of ${service.name} is not encrypted`;
  return {
    kind: 'unencrypted',
    severity: 'warning',
    text,
    cause,
    done: null,
    command: shoalCommand('network', 'ls'),
  };
};
