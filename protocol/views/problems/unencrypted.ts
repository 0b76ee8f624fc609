/**
 * Encryption is on and a host does not follow, a host keeps the mesh from turning it on, or it is off and the
 * network of a service asks for it.
 */
import type { HostId } from '../../base/identity.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { encryptedNetworks } from '../../network/overlay/needs-encryption.ts';
import { encryptionFault, pendingEncryptionFault, unmetEncryptionText } from '../queries/encryption.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const unencryptedHostProblem: ProblemCheck<HostId> = (state, host) => {
  const fault = encryptionFault(state, host);
  if (!fault) return null;
  const { isCutOff, text, cause } = fault;
  const about = { text, cause, command: shoalCommand('doctor', '--network') };
  if (isCutOff) {
    const done = 'the other hosts do not send it unencrypted packets';
    return { ...about, kind: 'cut-off', severity: 'critical', done };
  }
  const fix = fixWithoutCommand('make WireGuard work between these hosts');
  return { ...about, kind: 'unencrypted', severity: 'warning', done: null, fixes: [fix] };
};

export const pendingEncryptionProblem: ProblemCheck<HostId> = (state, host) => {
  const fault = pendingEncryptionFault(state, host);
  if (!fault) return null;
  const off = {
    command: shoalCommand('network', 'encrypt', 'off'),
    does: 'leaves the traffic unencrypted, for a network that you trust',
    loses: null,
  };
  return {
    kind: 'unencrypted',
    severity: 'warning',
    text: `traffic between containers is not encrypted yet, because of ${hostName(state, host)}`,
    cause: fault.cause,
    done: 'encryption turns on by itself once WireGuard connects all hosts',
    fixes: [fixWithoutCommand(fault.fix), off],
    command: shoalCommand('network', 'ls'),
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
    fixes: [{ command: shoalCommand('network', 'encrypt', 'on'), does: 'turns encryption on', loses: null }],
    command: shoalCommand('network', 'ls'),
  };
};
