/** The route that answers the CA. Any other token is an ordinary request, so an application can order its own certificate. */

import type { ProxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { answer } from './answers.ts';

/** The answer to a challenge is its token and the account's thumbprint (RFC 8555). */
export function challengeRoutes({ sites, thumbprint, tokens = [], answersAllTokens }: ProxyPlan): object[] {
  const host = sites.filter(({ isOrdered }) => isOrdered).map(({ name }) => name);
  const answered = answersAllTokens ? '[\\w-]+' : tokens.join('|');
  if (thumbprint === null || host.length === 0 || answered === '') return [];
  const pattern = `^/\\.well-known/acme-challenge/(${answered})$`;
  const match = [{ host, path_regexp: { name: 'acme', pattern } }];
  return [{ match, handle: [answer(200, `{http.regexp.acme.1}.${thumbprint}`)] }];
}
