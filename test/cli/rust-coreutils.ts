/** Fetches Rust's coreutils, which Ubuntu 26.04 has in place of GNU's. Debian's package is only unpacked. */
import { join } from 'node:path';
import { messageOf } from '../hosts/run.ts';
import { unpack } from '../packages.ts';

/** Returns the program, which acts as the command by whose name it is called, or why there is none. */
export async function findRustCoreutils(): Promise<{ program: string } | { why: string }> {
  try {
    return { program: join(await unpack('coreutils'), 'usr/bin/coreutils') };
  } catch (error) {
    return { why: `rust-coreutils cannot be fetched: ${messageOf(error)}` };
  }
}
