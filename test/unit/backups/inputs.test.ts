/** Secrets as people save them, `--keep`, and the exit code after a trial. */
import { expect, it } from 'vitest';
import { parseKeep } from '../../../cli/actions/backup/set.ts';
import { watchBackupTests } from '../../../cli/actions/backup/trials.ts';
import type { Context } from '../../../cli/connection/context.ts';
import { KEEP_RULES, type RepositoryTest } from '../../../protocol/base/contract/backups.ts';
import { describeRetention } from '../../../protocol/base/formats/backups.ts';
import { decodeSecretText } from '../../../protocol/base/formats/secret-text.ts';
import { hash32 } from '../../../protocol/base/random.ts';

const LETTERS = [...'a% \r\nä€😀'];

it('reads any text in UTF-8 and in both kinds of UTF-16, but none that is cut', () => {
  for (let seed = 0; seed < 200; seed++) {
    const text = Array.from(
      { length: seed % 20 },
      (_, at) => LETTERS[hash32(`${seed} ${at}`) % LETTERS.length],
    ).join('');
    const little = Buffer.from(`\ufeff${text}`, 'utf16le');
    for (const bytes of [Buffer.from(text), little, Buffer.from(little).swap16()])
      expect(decodeSecretText(bytes)).toBe(text);
    expect(decodeSecretText(little.subarray(0, -1))).toBeNull();
  }
});

it.each([
  ['efbbbf61', '\ufeffa'],
  ['fffefffe6100', '\ufeffa'],
  ['61006200', 'a\0b\0'],
  ['fffe00006100', null],
  ['fffe00d8', null],
  ['61e9', null],
])('reads the stored secret %s as %j, as the release that made its repository did', (hex, text) => {
  expect(decodeSecretText(Uint8Array.fromHex(hex))).toBe(text);
});

it('reads the rules of --keep as they are shown, and refuses others', () => {
  for (let seed = 1; seed < 64; seed++) {
    const rules = KEEP_RULES.filter((_, at) => seed & (1 << at));
    const keep = Object.fromEntries(rules.map((rule) => [rule, 1 + (hash32(rule + seed) % 500)]));
    expect(parseKeep(describeRetention(keep))).toEqual(keep);
  }
  expect(['3', 'daily=7', 'all'].map(parseKeep)).toEqual([{ last: 3 }, { daily: 7 }, 'all']);
  for (const text of ['', '0', 'days=7', '7d', '1,2', 'daily='])
    expect(() => parseKeep(text)).toThrow('expected');
});

it('fails a command only if the settings that it has changed do not work', async () => {
  async function outcomeOf(...trials: [id: string, state: RepositoryTest['state']][]): Promise<string> {
    const told: string[] = [];
    async function call() {
      const [id, state] = trials.shift()!;
      return {
        data: [
          { name: 'shop', stack: 'shop', trial: { id, state, error: state === 'failed' ? 'refused' : null } },
        ],
      };
    }
    const context = { call, tell: (line: string) => told.push(line) } as unknown as Context;
    const untilTried = await watchBackupTests(context, 'shop');
    return [await untilTried(), ...told].join(' ');
  }
  expect(await outcomeOf(['a', 'ok'], ['b', 'running'], ['b', 'failed'])).toMatch(
    /^1 .*cannot be backed up: refused/,
  );
  expect(await outcomeOf(['a', 'failed'], ['b', 'ok'])).toBe('0');
  expect(await outcomeOf(['a', 'failed'], ['a', 'failed'])).toMatch(/^0 warning/);
  expect(await outcomeOf(['a', 'ok'], ['b', 'waiting'])).toMatch(/^0 .*not tested/);
});
