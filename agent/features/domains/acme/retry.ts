/** Makes the order for `shoal domains retry`. */

import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import { failure } from '../../../../protocol/base/failures/errors.ts';
import { ACME_DIRECTORIES } from '../../../../protocol/base/formats/domains.ts';
import type { State } from '../../../../protocol/base/state.ts';
import {
  type AcmeOrder,
  certificateOf,
  domainSettings,
} from '../../../../protocol/network/domains/documents.ts';
import { certificateName, usesAcme } from '../../../../protocol/network/domains/orders.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { describeOrderFault, utcMinuteText } from '../../../../protocol/views/queries/domains.ts';
import { nextCertificateOrder } from './orderer.ts';

/** Returns an order that is due at once, or the reason why the domain gets none. */
export function orderForRetry(state: State, name: string): AcmeOrder | Failure {
  const why = whyNotOrdered(state, name);
  if (why !== null) return failure('BAD_REQUEST', why);
  const order = nextCertificateOrder(state, certificateName(state, name));
  if (order.limitedUntil > state.wall)
    return failure(
      'BUSY',
      `${describeOrderFault(order)} (the order resumes automatically on ${utcMinuteText(order.limitedUntil)})`,
    );
  return { ...order, fault: null, at: 0, replaces: certificateOf(state, name)?.serial };
}

function whyNotOrdered(state: State, name: string): string | null {
  const domain = domainsOf(state).find((one) => one.name === name);
  if (!domain) return `no service has the domain ${name}: \`shoal domain ls\` shows all names`;
  if (domain.isPlain) return `${name} is served without HTTPS, so it needs no certificate`;
  if (!usesAcme(state, domain))
    return `the certificate of ${name} does not come from the CA: store a new one with \`shoal domain cert\``;
  const certificate = certificateOf(state, name);
  if (!certificate || certificate.notAfter < state.wall) return null;
  const { staging } = ACME_DIRECTORIES;
  if (domainSettings(state).authority === staging && certificate.authority !== staging)
    return `browsers would reject a certificate from the staging CA for ${name}: run \`shoal domain set --authority letsencrypt\` first`;
  return null;
}
