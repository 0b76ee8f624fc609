/** Sums up past usage for people. */

/** The mean, the highest value and the sum of the measured steps; null if there is none. */
export function summaryOf(values: (number | null)[]): { mean: number; peak: number; sum: number } | null {
  const known = values.filter((value) => value !== null);
  if (known.length === 0) return null;
  const sum = known.reduce((total, value) => total + value, 0);
  return { mean: sum / known.length, peak: Math.max(...known), sum };
}

/** Writes thousandths as per cent, with a decimal for the small loads that most services have. */
export const percent = (mille: number): string => `${(mille / 10).toFixed(mille < 99.5 ? 1 : 0)} %`;
