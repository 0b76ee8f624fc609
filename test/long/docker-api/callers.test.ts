// Callers on real hosts: a docker command that may only read, and names in events, also beside a host of 0.2 (rule A5).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EventInfo } from '../../../protocol/contract/api.ts';
import { CALLER_HEADER, RIGHT_HEADER } from '../../../protocol/contract/rights.ts';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose, composeAvailable } from '../../hosts/compose.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt, reaching } from '../../hosts/docker-cli.ts';
import * as scene from '../../hosts/scenario.ts';
import { prepareRelease, shoalOf, startReleasedAgent } from '../upgrade/released.ts';

const PROJECT = `services: {db: {image: "${WEB_IMAGE}", environment: {PASSWORD: hush-hush}, stop_grace_period: 1s,
  deploy: {placement: {constraints: [node.hostname == h2]}}}}`;

const [composed, released] = [await composeAvailable(), await prepareRelease()];

describe.skipIf(!composed.ok)('callers', () => {
  let bed: Bed;

  async function asAlice(...args: string[]): Promise<void> {
    const ran = await shoal(args, { socket: bed.host(1).shoalSocket, env: { USER: 'alice' } });
    expect(ran, ran.err).toMatchObject({ code: 0 });
  }

  function dockerWith(HttpHeaders: object, ...args: string[]) {
    const DOCKER_CONFIG = join(bed.host(1).dir, 'headers');
    mkdirSync(DOCKER_CONFIG, { recursive: true });
    writeFileSync(join(DOCKER_CONFIG, 'config.json'), JSON.stringify({ HttpHeaders }));
    return reaching(() => dockerAt(bed.host(1), args, { env: { DOCKER_CONFIG } }));
  }

  async function lastEvent(index: number, kind: string, program = 'shoal'): Promise<EventInfo | undefined> {
    const lines = ok(await bed.exec(index, [program, 'events', '--json'])).split('\n');
    return lines.map((line): EventInfo => JSON.parse(line)).findLast((event) => event.kind === kind);
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-callers', 2);
    const folder = join(bed.host(2).dir, 'shop');
    mkdirSync(folder);
    writeFileSync(join(folder, 'compose.yaml'), PROJECT);
    await compose(bed, 2, folder, 'up', '--detach');
    await asAlice('deploy', '-f', join(folder, 'compose.yaml'), '--replace-compose');
  });

  afterAll(() => bed?.down());

  it('an operation that another host carries out keeps its caller', async () => {
    expect(await lastEvent(1, 'service.deployed')).toMatchObject({ by: 'h2', caller: 'alice' });
  });

  it('a docker command with the right read looks at another host, and changes nothing there', async () => {
    const read = (...args: string[]) => dockerWith({ [RIGHT_HEADER]: 'read' }, ...args);
    const { id } = (await running(bed, 'shop_db'))[0]!;
    for (const args of [['ps'], ['logs', id], ['stats', '--no-stream', id], ['service', 'ps', 'shop_db']])
      ok(await read(...args));
    expect(ok(await read('inspect', id))).toContain('"PASSWORD="');
    for (const args of [
      ['exec', id, 'env'],
      ['cp', `${id}:/etc`, '-'],
      ['kill', id],
      ['service', 'rm', 'shop_db'],
    ])
      expect((await read(...args)).stderr, args[0]).toContain('needs the right admin');
    expect(await running(bed, 'shop_db')).toMatchObject([{ id }]);
  });

  it('a docker command names itself', async () => {
    ok(await dockerWith({ [CALLER_HEADER]: 'ci' }, 'node', 'update', '--label-add', 'a=1', 'h2'));
    expect(await lastEvent(2, 'host.labelled')).toMatchObject({ by: 'h1', caller: 'ci' });
  });

  it.skipIf(!released.ok)("a host of 0.2 reads today's events, and the reverse", async () => {
    await bed.stopAgent(2);
    await startReleasedAgent(bed, 2);
    await scene.untilAllAlive(bed);
    await asAlice('scale', '--detach', 'shop_db=0');
    await expect
      .poll(async () => (await lastEvent(2, 'service.updated', shoalOf()))?.text)
      .toMatch(/by an operator on h1 \(alice\)$/);
    ok(await bed.exec(2, [shoalOf(), 'rm', 'shop_db']));
    await expect
      .poll(() => lastEvent(1, 'service.removed'))
      .toMatchObject({ by: 'h2', caller: null, seenBy: ['h1', 'h2'] });
  });
});
