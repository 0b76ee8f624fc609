/**
 * Caches lists and their JSON between requests. A waiting docker command polls five times a second, and
 * dashboards poll for ever.
 */

import type { State } from '../../../../protocol/base/state.ts';
import { membershipView } from '../../../../protocol/membership/verdict/view.ts';
import type { DockerReply } from '../handler.ts';

/** Some answers change by time alone, as when an update has settled. */
const KEEP_MS = 500;

/** Keeps the result for each subject until a row or a verdict changes. */
export function cachedByState<Subject extends object, T>(
  compute: (state: State, subject: Subject) => T,
  keepMs = KEEP_MS,
): (state: State, subject: Subject) => T {
  const known = new WeakMap<Subject, { changes: number; view: object; at: number; value: T }>();
  return (state, subject) => {
    const { changes } = state.table;
    const view = membershipView(state);
    const held = known.get(subject);
    if (held?.changes === changes && held.view === view && state.now - held.at < keepMs) return held.value;
    const value = compute(state, subject);
    known.set(subject, { changes, view, at: state.now, value });
    return value;
  };
}

const encoded = new WeakMap<object, Buffer>();

/** The JSON of an item with a comma in front. */
function encode(item: object): Buffer {
  const held = encoded.get(item);
  if (held) return held;
  const bytes = Buffer.from(`,${JSON.stringify(item)}`);
  encoded.set(item, bytes);
  return bytes;
}

/** Answers with a list, and caches the JSON of each item. So the items must never be modified. */
export function cachedListReply(items: readonly object[]): DockerReply {
  if (items.length === 0) return { body: [] };
  const body = Buffer.concat([...items.map(encode), Buffer.from(']\n')]);
  body.write('[');
  return { body };
}
