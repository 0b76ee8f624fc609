import type { Fix, RollbackOffer } from '../contract/problems.ts';
import { shoalCommand } from '../text/shell-word.ts';

export function rollbackFix(offer: RollbackOffer): Fix {
  const { type, name, to, isAmbiguous, firstDeploy, loses = null } = offer;
  const target = isAmbiguous ? `stack:${name}` : name;
  const command = shoalCommand('rollback', target, ...(to === undefined ? [] : ['--to', to]));
  if (type === 'stack') {
    const request = { route: 'POST /stacks/:stack/rollback', params: { stack: name } } as const;
    const does = firstDeploy
      ? `undoes deploy ${firstDeploy} of ${name} and the later ones, since none of them has worked`
      : `undoes the last deploy of ${name}`;
    return { command, does, loses, request };
  }
  return {
    command,
    does: `goes back to the ${to === undefined ? 'previous version' : 'last version without problems'}`,
    loses,
    request: { route: 'POST /services/:service/rollback', params: { service: name }, body: { to } },
  };
}
