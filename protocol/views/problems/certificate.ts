/** A domain has no valid certificate, or its certificate is not renewed. */
import { certificateOf } from '../../network/domains/documents.ts';
import { isOrdered } from '../../network/domains/orders.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { overdueText, tlsFaults } from '../queries/domains.ts';
import { type Check, shoal } from './finding.ts';

export const certificate: Check<Domain> = (state, domain) => {
  const cause = tlsFaults(state, domain).join('; ') || overdueText(state, domain);
  if (cause === null) return null;
  const { name } = domain;
  const isValid = (certificateOf(state, name)?.notAfter ?? 0) > state.wall;
  return {
    kind: 'certificate',
    severity: isValid ? 'warning' : 'critical',
    text: isValid ? `the certificate of ${name} has not been renewed` : `${name} has no valid certificate`,
    cause,
    done: isOrdered(state, domain) ? 'shoal keeps trying to order one' : null,
    command: shoal('domain', 'ls'),
  };
};
