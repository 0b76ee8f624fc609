/** Says what becomes of private paths that lose their route (rule E17). */

import type { Finding } from '../../base/contract/findings.ts';
import { baseName } from '../../base/formats/grants.ts';
import type { State } from '../../base/state.ts';
import type { OpenedPath } from '../guards/opened-paths.ts';
import { findingsOf } from '../notes/findings.ts';
import { ownGrants } from './grants.ts';

/** Call this before the change. An admin's change ends the grant that would keep a path closed. */
export function openedPathNotes(
  state: State,
  opened: readonly OpenedPath[],
  isByDeployer: boolean,
): Finding[] {
  const findings = opened.flatMap(({ stack, path, heir }) => {
    const staysClosed =
      isByDeployer && stack !== null && ownGrants(state, stack).map(baseName).includes(path);
    const text = staysClosed
      ? `${path} answers with status 503 until it is deployed again`
      : `${heir} now answers ${path} for everybody`;
    return findingsOf('opened-path', { type: 'domain', name: path }, [text]);
  });
  return [...new Map(findings.map((finding) => [finding.text, finding])).values()];
}
