const FLOAT = /^[-+]?(\.\d+|\d+(\.\d*)?)([eE][-+]?\d+)?$/;
const INTEGER = /^([-+]?)(0[xX][\da-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|0|[1-9]\d*)$/;

/** The shortest form. It has an exponent below 10^-4 and from 10^6 on: Go's `%v` of a float64. */
const floatText = (value: number): string => {
  const [mantissa = '', exponentText = '0'] = value.toExponential().split('e');
  const exponent = Number(exponentText);
  if (exponent >= -4 && exponent < 6) return value.toString();
  const digits = Math.abs(exponent).toString().padStart(2, '0');
  return `${mantissa}e${exponent < 0 ? '-' : '+'}${digits}`;
};

/** Undefined for numbers beyond 64 bits. Docker reads decimal ones as floats and keeps others as text. */
const integerText = (text: string): string | undefined => {
  const [, sign, digits = ''] = INTEGER.exec(text) ?? [];
  if (digits === '') return undefined;
  const size = BigInt(digits.replace(/^0(?=\d)/, '0o'));
  const value = sign === '-' ? -size : size;
  return BigInt.asIntN(64, value) === value || BigInt.asUintN(64, value) === value
    ? String(value)
    : undefined;
};

/**
 * Returns Docker's text for an unquoted number (`1.10` -> `1.1`, `0755` -> `493`), or undefined if YAML sees no number. Infinite
 * numbers stay text: `12e4567` may be a commit.
 */
export const numberText = (plain: string): string | undefined => {
  const text = /^[-+\d]/.test(plain) ? plain.replaceAll('_', '') : plain;
  const integer = integerText(text);
  if (integer !== undefined || !FLOAT.test(text)) return integer;
  return Number.isFinite(Number(text)) ? floatText(Number(text)) : undefined;
};
