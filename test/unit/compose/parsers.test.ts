/** The parsers of single values in compose files and flags. */
import { describe, expect, it } from 'vitest';
import { parseMillis, parseNanos } from '../../../cli/base/text/duration.ts';
import { parseBytes, parseNanoCpus } from '../../../cli/compose/read/amount.ts';
import { numberText, timeText } from '../../../cli/compose/read/values.ts';
import { splitWords } from '../../../cli/compose/read/words.ts';
import { familiarImageName } from '../../../protocol/base/formats/image-name.ts';
import { nearestName } from '../../../protocol/base/text/nearest.ts';

describe('a duration', () => {
  it.each([
    ['10s', 10e9],
    ['1m30s', 90e9],
    ['1.5h', 5400e9],
    ['500ms', 5e8],
    ['2us', 2000],
    ['7ns', 7],
    ['0', 0],
  ])('%s is %d ns', (text, nanos) => expect(parseNanos(text)).toBe(nanos));
  it.each(['', '10', 's', '1d', '-1s', '1s ', 'x1s', '1s2'])('%j is refused', (text) =>
    expect(parseNanos(text)).toBeUndefined(),
  );
  it('in a flag may be in days', () => expect(parseMillis('2d')).toBe(172_800_000));
});

describe('an amount of memory or processors', () => {
  it.each([
    ['64m', 64 * 1024 ** 2],
    ['1.5g', 1.5 * 1024 ** 3],
    ['512KiB', 512 * 1024],
    ['1GB', 1024 ** 3],
    ['100', 100],
    ['7b', 7],
  ])('%s is %d bytes', (text, bytes) => expect(parseBytes(text)).toBe(bytes));
  it.each(['', 'm', '-1m', '1x', '1 m m', '99999p'])('%j is refused', (text) =>
    expect(parseBytes(text)).toBeUndefined(),
  );
  it.each([
    ['0.5', 5e8],
    ['2', 2e9],
    ['.25', 25e7],
    ['0.000000001', 1],
  ])('%s cores are %d billionths', (text, nanos) => expect(parseNanoCpus(text)).toBe(nanos));
  it.each(['', '.', '1,5', '-1', '0.0000000001'])('%j is refused as a number of cores', (text) =>
    expect(parseNanoCpus(text)).toBeUndefined(),
  );
});

describe('a number without quotes becomes the text that Docker makes of it', () => {
  it.each([
    ['1.10', '1.1'],
    ['0755', '493'],
    ['08', '8'],
    ['0x1F', '31'],
    ['0b11', '3'],
    ['-0x10', '-16'],
    ['+5', '5'],
    ['1e5', '100000'],
    ['1e6', '1e+06'],
    ['0.00001', '1e-05'],
    ['12345678901234567890', '12345678901234567890'],
    ['99999999999999999999', '1e+20'],
    ['0xdeadbeefdeadbeef', '16045690984833335023'],
    ['1_000.5', '1000.5'],
    ['0o1_7', '15'],
  ])('%s becomes %s', (text, printed) => expect(numberText(text)).toBe(printed));
  it.each([
    '',
    'a',
    '1:30',
    '2001-01-01',
    '1.2.3',
    '.',
    '_1',
    'e5',
    '12e4567',
    '-3e999',
    '0b12',
    '0x',
    '.5_0',
  ])('%j is no number', (text) => expect(numberText(text)).toBeUndefined());
});

describe('a time without quotes becomes the text that Docker makes of it', () => {
  it.each([
    ['2026-12-21', '2026-12-21 00:00:00 +0000 UTC'],
    ['2026-2-1', '2026-02-01 00:00:00 +0000 UTC'],
    ['2026-12-21 7:05:09', '2026-12-21 07:05:09 +0000 UTC'],
    ['2026-12-21T07:05:09.120Z', '2026-12-21 07:05:09.12 +0000 UTC'],
    ['2026-12-21t07:05:09-05:30', '2026-12-21 07:05:09 -0530 -0530'],
  ])('%s becomes %s', (text, printed) => expect(timeText(text)).toBe(printed));
  it.each(['2026-02-30', '26-12-21', '2026-12', '2026-12-21T07:05:09', '2026-12-21 07:05', '2026-12-21-rc1'])(
    '%s is no time',
    (text) => expect(timeText(text)).toBeUndefined(),
  );
});

describe('a command is split into words as a shell does it', () => {
  it.each<[string, string[]]>([
    ['', []],
    ['  a  b ', ['a', 'b']],
    [`sh -c "echo 'x y'"`, ['sh', '-c', `echo 'x y'`]],
    [`'a\\b' "c\\"d" e\\ f`, ['a\\b', 'c"d', 'e f']],
    ['a"b"c\'d\'', ['abcd']],
    ['""', ['']],
    ['a # b\nc#d', ['a', 'c#d']],
  ])('%j gives %j', (text, words) => expect(splitWords(text)).toEqual(words));
  it.each(['"a', "it's", 'a\\'])('%j is refused', (text) => expect(() => splitWords(text)).toThrow());
});

describe('the name of an image is shortened as Docker does it', () => {
  it.each([
    ['nginx', 'nginx:latest'],
    ['library/nginx:1', 'nginx:1'],
    ['docker.io/library/nginx', 'nginx:latest'],
    ['docker.io/me/app', 'me/app:latest'],
    ['localhost:5000/app', 'localhost:5000/app:latest'],
    ['r.example/library/app:2', 'r.example/library/app:2'],
    [`app@sha256:${'a'.repeat(64)}`, `app@sha256:${'a'.repeat(64)}`],
    [`sha256:${'a'.repeat(64)}`, `sha256:${'a'.repeat(64)}`],
  ])('%s becomes %s', (written, familiar) => expect(familiarImageName(written)).toBe(familiar));
});

describe('the name that is suggested for a typing mistake', () => {
  it.each([
    ['depoly', 'deploy'],
    ['pss', 'ps'],
    ['web', 'shop_web'],
    ['wbe', 'shop_web'],
    ['frobnicate', undefined],
    ['x', undefined],
  ])('%s -> %s', (word, name) => expect(nearestName(word, ['deploy', 'ps', 'shop_web', 'logs'])).toBe(name));
});
