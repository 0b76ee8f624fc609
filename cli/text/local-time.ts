/** Writes a time as the clocks of a zone show it: `2026-03-29 02:30`, with seconds only if there are any. */
export const localTime = (iso: string, timeZone: string): string =>
  // Swedish dates have the order of ISO 8601.
  new Date(iso).toLocaleString('sv', { timeZone }).replace(/:00$/, '');
