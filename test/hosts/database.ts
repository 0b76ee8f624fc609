/** A small database on the hosts of a bed, which counts its rows. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type Bed, until } from './bed.ts';
import { running } from './containers.ts';
import * as scene from './scenario.ts';

/**
 * Appends the next number to a journal, again and again. A second writer would repeat a number. Each start on
 * an empty volume is noted.
 */
const DATABASE = `
cd /data
test -e journal || echo empty >> starts
while :; do
  echo $(($(tail -n 1 journal 2>/dev/null || echo 0) + 1)) >> journal
  sync journal
  sleep 0.1
done`;

const file = (image: string, version: number): string =>
  JSON.stringify({
    services: {
      db: {
        image,
        command: ['sh', '-c', DATABASE.replaceAll('$', '$$')],
        environment: { VERSION: `${version}` },
        stop_grace_period: '1s',
        volumes: ['data:/data'],
      },
    },
    volumes: { data: null },
  });

export interface Database {
  deploy(index: number, image: string, version: number): Promise<void>;
  placeOf(): Promise<number | undefined>;
  grows(index: number, from: number): Promise<number>;
  /** indexes of the hosts that have its volume */
  volumes(): Promise<number[]>;
}

export function databaseOn(bed: Bed): Database {
  const deploy = async (index: number, image: string, version: number): Promise<void> => {
    await scene.deploy(bed, index, 'shop', file(image, version), '--detach');
  };

  /** Index of the host that runs the database; undefined if none or several do. */
  const placeOf = async (): Promise<number | undefined> => {
    const hosts = new Set((await running(bed, 'shop_db')).map(({ host }) => host));
    const [place, ...others] = hosts;
    return others.length === 0 ? place : undefined;
  };

  const folderOn = (index: number): string => join(bed.host(index).dir, 'docker/volumes/shop_data/_data');

  /** Reads a file of the volume; empty if it is not there. */
  const read = (index: number, name: string): Promise<string> =>
    readFile(join(folderOn(index), name), 'utf8').catch(() => '');

  const rows = async (index: number): Promise<number[]> =>
    (await read(index, 'journal')).split('\n').filter(Boolean).map(Number);

  /** Waits until the journal on this host grows, and checks that no row is missing. */
  const grows = async (index: number, from: number): Promise<number> => {
    const count = await until('the journal grows', scene.HEAL_MS, async () => {
      const { length } = await rows(index);
      return length > from ? length : undefined;
    });
    const journal = await rows(index);
    expect(journal).toEqual(journal.map((_, at) => at + 1));
    expect(await read(index, 'starts')).toBe('empty\n');
    return count;
  };

  const volumes = async (): Promise<number[]> =>
    scene.live(bed).flatMap(({ index }) => (existsSync(folderOn(index)) ? index : []));

  return { deploy, placeOf, grows, volumes };
}
