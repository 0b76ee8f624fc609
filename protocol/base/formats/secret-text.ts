/**
 * Reads a password or credentials as editors and shells save them: in UTF-8, or in UTF-16 as Windows
 * PowerShell does.
 */

function ofUtf8(bytes: Uint8Array): string | null {
  try {
    return decodeURIComponent(Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''));
  } catch {
    return null;
  }
}

function ofUtf16(bytes: Uint8Array, isLittleEndian: boolean): string | null {
  if (bytes.length % 2 !== 0) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let text = '';
  for (let at = 2; at < bytes.length; at += 2)
    text += String.fromCharCode(view.getUint16(at, isLittleEndian));
  return /\p{Surrogate}/u.test(text) || text.includes('\0') ? null : text;
}

/**
 * Returns null if the bytes are no text. Only a byte order mark makes them UTF-16, as in restic's
 * `--password-file`, so the same file opens the repository without shoal.
 */
export function decodeSecretText(bytes: Uint8Array): string | null {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return ofUtf16(bytes, true);
  if (first === 0xfe && second === 0xff) return ofUtf16(bytes, false);
  return ofUtf8(bytes);
}
