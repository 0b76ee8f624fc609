/** Says what becomes of private paths that lose their route or their rule (rule E17). */

import type { Finding } from '../../base/contract/findings.ts';
import type { User } from '../../base/contract/rights.ts';
import { bareGrantName } from '../../base/formats/grants.ts';
import { restrictedUser } from '../../base/formats/rights.ts';
import type { State } from '../../base/state.ts';
import type { Change } from '../guards/change.ts';
import { changedPrivatePaths, staysClosed } from '../guards/private-path.ts';
import { noteFindings } from '../notes/findings.ts';
import { ownStackGrants } from './grants.ts';

/** An admin's change ends the grant that would keep a path closed, and a deployer's does not. */
export const grantsKeptBy =
  (state: State, user: User | undefined) =>
  (stack: string, route: string): boolean =>
    Boolean(restrictedUser(user)) && ownStackGrants(state, stack).map(bareGrantName).includes(route);

/** Call this before the change. */
export function openedPathNotes(state: State, change: Change): Finding[] {
  const findings = changedPrivatePaths(state, change).flatMap((opened) => {
    const { path, heir } = opened;
    const text = staysClosed(change, opened)
      ? `${path} answers with status 503 until it is deployed again`
      : `${heir.spec.Name} now answers ${path} for everybody`;
    return noteFindings('opened-path', { type: 'domain', name: path }, [text]);
  });
  return [...new Map(findings.map((finding) => [finding.text, finding])).values()];
}
