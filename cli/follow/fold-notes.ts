/** Joins notes that differ only in the service at their start: `shop_a, shop_b: ...`. */

export function foldNotes(notes: readonly string[]): string[] {
  const parts = notes.map((note) => /^(?:([\w.-]+): )?(.*)$/s.exec(note) ?? []);
  return [...Map.groupBy(parts, ([, , text]) => text ?? '')].map(([text, alike]) => {
    const names = [...new Set(alike.flatMap(([, name]) => name ?? []))];
    return names.length > 0 ? `${names.join(', ')}: ${text}` : text;
  });
}
