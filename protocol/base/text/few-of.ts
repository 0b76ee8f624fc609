/**
 * Writes "a, b and 3 more": the first `most` names, and a count of the rest. `total` may count names that are
 * not given.
 */
export function shortList(names: readonly string[], most = 8, total = names.length): string {
  const named = names.slice(0, most);
  return named.join(', ') + (total > named.length ? ` and ${total - named.length} more` : '');
}
