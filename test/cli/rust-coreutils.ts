/** Fetches Rust's coreutils, which Ubuntu 26.04 has in place of GNU's. Debian's package is only unpacked. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf, must } from '../hosts/run.ts';
import { BEDS_DIR } from '../hosts/state.ts';

const CACHE = join(BEDS_DIR, '.rust-coreutils');
const UNPACK =
  'cd "$0" && apt-get -o Acquire::http::Timeout=10 -o Acquire::Retries=1 download rust-coreutils && dpkg-deb --extract *.deb root';
const DOWNLOAD_MS = 120_000;

/** Returns the program, which acts as the command by whose name it is called, or why there is none. */
export async function findRustCoreutils(): Promise<{ program: string } | { why: string }> {
  try {
    if (!existsSync(CACHE)) await unpack();
    return { program: join(CACHE, 'usr/bin/coreutils') };
  } catch (error) {
    return { why: `rust-coreutils cannot be fetched (try apt-get update as root): ${messageOf(error)}` };
  }
}

async function unpack(): Promise<void> {
  mkdirSync(BEDS_DIR, { recursive: true });
  const work = mkdtempSync(`${CACHE}-`);
  try {
    await must(['sh', '-c', UNPACK, work], { timeoutMs: DOWNLOAD_MS });
    renameSync(join(work, 'root'), CACHE);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
