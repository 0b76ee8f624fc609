/** Docker's clients cannot confirm a change. An edit names what it removes, but a file does not. */

import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import { joinFindings } from '../../../../protocol/base/failures/consent.ts';
import type { DeployCommand } from '../../../../protocol/base/input.ts';
import { shellQuote } from '../../../../protocol/base/text/shell-word.ts';

/** Words a refusal for the user of `docker stack deploy`. */
export function withDockerAdvice(refusal: Failure, { services, edit }: DeployCommand): Failure {
  if (refusal.kind !== 'unconfirmed') return refusal;
  const flags = '--mount-rm, --mount-add, --label-rm or --label-add';
  const byHand =
    edit === 'new'
      ? ''
      : `run \`docker service update ${shellQuote(services[0]?.Name ?? 'SERVICE')}\` with ${flags}, or `;
  const advice = `If you mean that, ${byHand}deploy the file once with \`shoal deploy --yes\``;
  return { ...refusal, message: `${joinFindings(refusal.findings ?? [])}. ${advice}` };
}
