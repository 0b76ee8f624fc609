/** `shoal cp` renames the entries of a tar, and changes nothing else. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, it } from 'vitest';
import { unpackLocal } from '../../cli/actions/copy/here.ts';
import { rebase } from '../../cli/actions/copy/rebase.ts';

const root = mkdtempSync(join(tmpdir(), 'shoal-rebase-'));
afterAll(() => rmSync(root, { recursive: true }));

const LONG = 'n'.repeat(120);
const sh = (script: string): Buffer => execFileSync('sh', ['-c', script], { cwd: root, stdio: 'pipe' });
sh(`mkdir from && cd from && echo 1 > "$(printf 'a\\351')" && echo 2 > "$(printf '${LONG}\\350')"
    echo 3 > "$(printf '${LONG}\\351')" && echo 4 > ${LONG} && ln ${LONG} ${LONG}hard && ln -s ${LONG} soft
    truncate -s 9G ../dump`);

describe.each(['gnu', 'pax'])('a tar of the format %s', (format) => {
  it('keeps names that are not UTF-8, long names and links', async () => {
    const folder = join(root, format);
    mkdirSync(folder);
    await unpackLocal(Readable.from([sh(`tar --format=${format} -c from`)]), { folder, name: 'grün' });
    const copy = join(folder, 'grün');
    expect(readdirSync(copy, 'latin1').sort()).toEqual(readdirSync(join(root, 'from'), 'latin1').sort());
    expect(sh(`diff -r from ${copy}`).toString()).toBe('');
    expect(readFileSync(join(copy, 'soft'), 'utf8')).toBe('4\n');
    expect(statSync(join(copy, LONG)).nlink).toBe(2);
  });

  it('keeps the size of a file of 9 GiB', async () => {
    const head = sh(`tar --format=${format} -c dump | head -c 10240`);
    const renamed: Buffer[] = [];
    const reading = async (): Promise<void> => {
      for await (const chunk of rebase(Readable.from([head]), 'copy')) renamed.push(chunk);
    };
    await expect(reading()).rejects.toThrow('the tar archive is truncated');
    const list = spawn('tar', ['-tv']);
    list.stdin.end(Buffer.concat(renamed));
    expect(String(await list.stdout.toArray())).toMatch(/ 9663676416 .* copy\n/);
  });
});

describe('a tar as that of macOS writes it', () => {
  sh('mkdir -p mac/site && cd mac && echo new >site/index.html && echo attributes >._site');
  const mac = sh(
    'tar -C mac --format=pax --pax-option=SCHILY.xattr.com.apple.provenance:=x -c ./._site ./site',
  );
  const renamed = async (packed?: string) =>
    Buffer.concat(await rebase(Readable.from([mac]), null, packed).toArray());

  it('keeps its names, and loses its attributes', async () => {
    const input = await renamed('site');
    expect(String(execFileSync('tar', ['-t'], { input }))).toBe('index.html\n');
    expect([mac, input].map((tar) => tar.includes('com.apple'))).toEqual([true, false]);
  });

  it('is refused where an entry lies outside the first one', () =>
    expect(renamed()).rejects.toThrow('"site", which is not in "._site"'));
});
