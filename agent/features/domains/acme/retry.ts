/** Makes the order for `shoal domains retry`. */

import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import { failure } from '../../../../protocol/base/failures/errors.ts';
import { AUTHORITIES } from '../../../../protocol/base/formats/domains.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { certificateOf, type Order, settingsOf } from '../../../../protocol/network/domains/documents.ts';
import { isOrdered, orderedName } from '../../../../protocol/network/domains/orders.ts';
import { domainsOf } from '../../../../protocol/network/domains/routes.ts';
import { faultText, minuteText } from '../../../../protocol/views/queries/domains.ts';
import { nextOrder } from './orderer.ts';

/** Returns an order that is due at once, or the reason why the domain gets none. */
export function askedOrder(state: State, name: string): Order | Failure {
  const why = whyNotOrdered(state, name);
  if (why !== null) return failure('BAD_REQUEST', why);
  const order = nextOrder(state, orderedName(state, name));
  if (order.limitedUntil > state.wall)
    return failure(
      'BUSY',
      `${faultText(order)} (the order resumes automatically on ${minuteText(order.limitedUntil)})`,
    );
  return { ...order, fault: null, at: 0, replaces: certificateOf(state, name)?.serial };
}

function whyNotOrdered(state: State, name: string): string | null {
  const domain = domainsOf(state).find((one) => one.name === name);
  if (!domain) return `no service has the domain ${name}: \`shoal domain ls\` shows all names`;
  if (domain.isPlain) return `${name} is served without HTTPS, so it needs no certificate`;
  if (!isOrdered(state, domain))
    return `the certificate of ${name} does not come from the CA: store a new one with \`shoal domain cert\``;
  const certificate = certificateOf(state, name);
  if (!certificate || certificate.notAfter < state.wall) return null;
  const { staging } = AUTHORITIES;
  if (settingsOf(state).authority === staging && certificate.authority !== staging)
    return `browsers would reject a certificate from the staging CA for ${name}: run \`shoal domain set --authority letsencrypt\` first`;
  return null;
}
