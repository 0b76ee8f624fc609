/** A sender and a receiver in this process, with a link that a test can cut and a catalog in memory. */
import { mkdirSync, mkdtempSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { Transform } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';
import { applyJournal, applyJournalInSteps } from '../../../agent/data/mirror/blocks/journal.ts';
import { receiveSyncs } from '../../../agent/data/mirror/blocks/receiver.ts';
import { MirrorSender } from '../../../agent/data/mirror/blocks/sender.ts';
import { mirrorDataPath } from '../../../agent/data/mirror/paths.ts';
import { duplexOf } from '../../../cli/connection/ssh/duplex.ts';
import { change, described, diceOf } from './folders.ts';

/**
 * Lets the changes so far look old, so that their stamps count. The wait outlasts a tick of the kernel's
 * clock.
 */
export async function age(): Promise<void> {
  await sleep(12);
  if (vi.isMockFunction(Date.now)) return;
  const now = Date.now;
  vi.spyOn(Date, 'now').mockImplementation(() => now() + 3_000);
}

export class Pair {
  readonly dir: string;
  readonly source: string;
  readonly home: string;
  readonly copy: string;
  readonly hasJournal: boolean;
  /** the numbers of the whole copies; the first is in the folder */
  numbers: number[] = [];
  /** bytes that the link carries before it breaks */
  cutAfter = Number.POSITIVE_INFINITY;
  /** runs while the sender is at work */
  meanwhile = (): void => undefined;
  close = async (): Promise<void> => undefined;

  constructor(parent: string, hasJournal: boolean) {
    this.dir = realpathSync(mkdtempSync(join(parent, 'pair-')));
    [this.source, this.home] = [join(this.dir, 'source'), join(this.dir, 'home')];
    this.copy = mirrorDataPath(this.home);
    this.hasJournal = hasJournal;
    for (const folder of [this.source, this.copy]) mkdirSync(folder, { recursive: true });
  }

  async open(bytesPerSecond?: number): Promise<MirrorSender> {
    await this.close();
    // A socket is done with the bytes of a write, so the writers reuse their memory.
    const back = new Transform({ transform: (bytes: Buffer, _, done) => done(null, Buffer.from(bytes)) });
    const forth = new Transform({
      transform: (bytes: Buffer, _, done) => {
        this.meanwhile();
        forth.push(Buffer.from(bytes.subarray(0, Math.max(0, Math.min(bytes.length, this.cutAfter)))));
        this.cutAfter -= bytes.length;
        if (this.cutAfter < 0) setImmediate(cut);
        else done();
      },
    });
    const near = duplexOf(back, forth).on('error', () => undefined);
    const far = duplexOf(forth, back).on('error', () => undefined);
    const cut = (): void => void [near.destroy(), far.destroy()];
    const targets = [{ volume: 'data', home: this.home, number: this.numbers.at(-1) ?? null }];
    const catalog = {
      begin: async () => void (this.hasJournal || this.numbers.splice(0)),
      commit: async () => void this.numbers.push((this.numbers.at(-1) ?? 0) + 1),
    };
    const received = receiveSyncs(far, { targets, hasJournal: this.hasJournal, host: 'h2' }, catalog);
    this.close = () => {
      cut();
      return received;
    };
    const sender = new MirrorSender(near, { folders: [this.source], bytesPerSecond }, () => undefined);
    await sender.open();
    return sender;
  }

  /** Makes a whole copy over a new link, and returns the bytes that it took. */
  async copyAnew(): Promise<number> {
    const sender = await this.open();
    await sender.send(true);
    const bytes = await sender.end(1);
    await this.catchUp();
    return bytes;
  }

  async catchUp(): Promise<void> {
    for (; this.numbers.length > 1; this.numbers.shift()) await applyJournal(this.home, this.numbers[1]!);
  }
}

/**
 * Plays rounds of random changes and syncs, of which some are cut at a random byte, and some journals after a
 * random step. Returns how many syncs were cut and how many became whole.
 */
export async function play(
  parent: string,
  seed: number,
  rounds: number,
): Promise<{ cut: number; whole: number }> {
  const dice = diceOf(seed);
  const pair = new Pair(parent, seed % 3 !== 0);
  const outside = join(pair.dir, 'outside');
  mkdirSync(outside);
  const changeSome = (most: number): void => {
    for (let left = dice(most + 1); left > 0; left -= 1) change(dice, pair.source, outside);
  };
  const counts = { cut: 0, whole: 0 };
  let sender: MirrorSender | undefined;
  let newest: string[] = [];

  async function sync(): Promise<void> {
    if (!sender || dice(3) === 0) sender = await pair.open();
    pair.meanwhile = () => changeSome(2);
    for (let left = dice(3); left > 0; left -= 1) await sender.send(false).then(() => sender?.end(null));
    pair.meanwhile = () => undefined;
    changeSome(4);
    await age();
    const taken = described(pair.source);
    if (dice(2) === 0) await sender.send(true);
    else {
      expect(sender.capture(60_000)).toBe(true);
      changeSome(4);
    }
    await sender.end(1);
    newest = taken;
  }

  for (let round = 0; round < rounds; round += 1) {
    changeSome(12);
    await age();
    pair.cutAfter = dice(3) === 0 ? dice([2_000, 200_000, 3_000_000][dice(3)]!) : Number.POSITIVE_INFINITY;
    try {
      await sync();
      counts.whole += 1;
    } catch (error) {
      if (pair.cutAfter >= 0) throw error;
      await pair.close();
      [sender, pair.meanwhile] = [undefined, () => undefined];
      counts.cut += 1;
    }
    if (pair.numbers.length === 0 || dice(4) === 0) continue;
    for (let tries = pair.numbers.length > 1 ? dice(3) : 0; tries > 0; tries -= 1) {
      let steps = dice(20);
      for (const _ of applyJournalInSteps(pair.home, pair.numbers[1]!)) if (steps-- === 0) break;
    }
    await pair.catchUp();
    expect(described(pair.copy), `seed ${seed}, round ${round}`).toEqual(newest);
    expect(readdirSync(outside)).toEqual([]);
  }
  await pair.close();
  return counts;
}
