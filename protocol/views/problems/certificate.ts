/** A domain has no valid certificate, or its certificate is not renewed. */
import { shoalCommand } from '../../base/text/shell-word.ts';
import { certificateOf } from '../../network/domains/documents.ts';
import { usesAcme } from '../../network/domains/orders.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { overdueRenewalMessage, tlsFaults } from '../queries/domains.ts';
import type { ProblemCheck } from './finding.ts';

export const certificateProblem: ProblemCheck<Domain> = (state, domain) => {
  const cause = tlsFaults(state, domain).join('; ') || overdueRenewalMessage(state, domain);
  if (cause === null) return null;
  const { name } = domain;
  const isValid = (certificateOf(state, name)?.notAfter ?? 0) > state.wall;
  return {
    kind: 'certificate',
    severity: isValid ? 'warning' : 'critical',
    text: isValid ? `the certificate of ${name} has not been renewed` : `${name} has no valid certificate`,
    cause,
    done: usesAcme(state, domain) ? 'shoal keeps trying to order one' : null,
    command: shoalCommand('domain', 'ls'),
  };
};
