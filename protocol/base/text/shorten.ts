/**
 * Shortens a text by leaving out its middle, since an error begins with what failed and ends with its cause.
 */
export function elideMiddle(text: string, letters: number): string {
  if (text.length <= letters) return text;
  const kept = Math.max(0, letters - 1);
  const head = Math.floor(kept / 3);
  // `toWellFormed` repairs a surrogate pair that was cut in half.
  return `${text.slice(0, head)}…${text.slice(text.length - (kept - head))}`.toWellFormed().slice(0, letters);
}
