/**
 * Reads the secrets that users have stored: passwords, credentials, invites and backups. They are in UTF-8,
 * or in UTF-16 as Windows PowerShell saves them.
 */
import { tryOr } from '../failures/try-or.ts';

/** Node.js and browsers have it, but the language itself does not. */
declare const TextDecoder: new (
  encoding: string,
  options: { fatal: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

const UTF16_BY_MARK: Record<string, string> = { fffe: 'utf-16le', feff: 'utf-16be' };

/**
 * Returns null if the bytes are no text. Only a byte order mark makes them UTF-16, as in restic's
 * `--password-file`, so the same file opens the repository without shoal. The mark of UTF-8 stays in the
 * text.
 */
export function decodeSecretText(bytes: Uint8Array): string | null {
  const utf16 = UTF16_BY_MARK[bytes.subarray(0, 2).toHex()];
  const decoder = new TextDecoder(utf16 ?? 'utf-8', { fatal: true, ignoreBOM: !utf16 });
  const text = tryOr(null, () => decoder.decode(bytes));
  return utf16 && text?.includes('\0') ? null : text;
}
