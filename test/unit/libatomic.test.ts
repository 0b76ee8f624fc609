/** The Node of a package for Linux, which brings its own libatomic. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checksumOf, LIBATOMIC, NODE, PROCESSORS, processorOf } from '../../cli/install/archive.ts';
import { writeLinuxNode } from '../../cli/install/libatomic.ts';

const ROOT = join(import.meta.dirname, '../..');
const OFFICIAL_NODE = join(ROOT, 'node_modules/.bin/node');
/** of the files that `cli/install/libatomic/fetch.sh` gets from Debian */
const CHECKSUMS = {
  x64: 'bf63642020fddbfe1d9c32b696a6c3236930f65cea4b71e7bc104860e42e4738',
  arm64: '0dd9f242f351a1ff12756f632e2cd74e54b784edd0367d21028fef95bf5df60e',
};
const LOADED = "process.report.getReport().sharedObjects.filter((path) => path.includes('libatomic')).join()";

let folder: string;

const printed = (script: string): string =>
  execFileSync(join(folder, NODE), ['--print', script], { env: {}, encoding: 'utf8' }).trim();

beforeAll(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'shoal libatomic-')));
  writeLinuxNode(OFFICIAL_NODE, ROOT, folder);
});

afterAll(() => rmSync(folder, { recursive: true }));

it.each(PROCESSORS)("the library for %s is Debian's, for that processor", (processor) => {
  const file = join(ROOT, `cli/install/libatomic/${processor}.so`);
  expect(checksumOf(file)).toBe(CHECKSUMS[processor]);
  expect(processorOf(readFileSync(file))).toBe(processor);
});

it('Node and its children load the library beside them, without any variable', () => {
  const inChild = `child_process.execFileSync(process.execPath, ['--print', ${JSON.stringify(LOADED)}]) + ''`;
  expect(printed(LOADED)).toBe(join(folder, LIBATOMIC));
  expect(printed(inChild)).toBe(join(folder, LIBATOMIC));
  expect(printed('Object.keys(process.env).length')).toBe('0');
});

it('a Node without room for the path is refused, and not packed as it is', () => {
  const other = join(folder, 'other');
  const elf = readFileSync(OFFICIAL_NODE);
  elf.write('__none', elf.indexOf('__gmon_start__'));
  writeFileSync(other, elf);
  expect(() => writeLinuxNode(other, ROOT, join(folder, 'refused'))).toThrow('has no room');
});
