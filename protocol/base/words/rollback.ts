import type { Fix, RollbackOffer } from '../contract/problems.ts';
import { shellWord } from '../text/shell-word.ts';

export function rollbackFix({ type, name, to, isAmbiguous }: RollbackOffer): Fix {
  const target = shellWord(isAmbiguous ? `stack:${name}` : name);
  const command = `shoal rollback ${target}${to === undefined ? '' : ` --to ${to}`}`;
  if (type === 'stack') {
    const request = { route: 'POST /stacks/:stack/rollback', params: { stack: name } } as const;
    return { command, does: `undoes the last deploy of ${name}`, loses: null, request };
  }
  return {
    command,
    does: `goes back to the ${to === undefined ? 'previous version' : 'last version without problems'}`,
    loses: null,
    request: { route: 'POST /services/:service/rollback', params: { service: name }, body: { to } },
  };
}
