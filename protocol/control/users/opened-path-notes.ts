/** Says what becomes of private paths that lose their route or their rule (rule E17). */

import type { Finding } from '../../base/contract/findings.ts';
import { bareGrantName } from '../../base/formats/grants.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import type { NewlyPublicPath } from '../guards/opened-paths.ts';
import { noteFindings } from '../notes/findings.ts';
import { ownStackGrants } from './grants.ts';

/** Call this before the change. An admin's change ends the grant that would keep a path closed. */
export function openedPathNotes(
  state: State,
  opened: readonly NewlyPublicPath[],
  isByDeployer: boolean,
): Finding[] {
  // A path that was dropped earlier, and stays closed, is no news.
  const changed = opened.filter(({ former, canStayClosed }) => former.spec || !canStayClosed);
  const findings = changed.flatMap(({ path, former, heir, canStayClosed }) => {
    const grants = isByDeployer && former.stack !== null ? ownStackGrants(state, former.stack) : [];
    const staysClosed = canStayClosed && grants.map(bareGrantName).includes(routeKey(former));
    const text = staysClosed
      ? `${path} answers with status 503 until it is deployed again`
      : `${heir.spec.Name} now answers ${path} for everybody`;
    return noteFindings('opened-path', { type: 'domain', name: path }, [text]);
  });
  return [...new Map(findings.map((finding) => [finding.text, finding])).values()];
}
