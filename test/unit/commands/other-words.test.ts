/**
 * The command line asks the same questions and ends with the same codes, whatever words the agent's findings
 * have.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, expect, it } from 'vitest';
import { on, shoal } from '../../cli/run.ts';
import { useOtherWords } from '../../laws/other-words.ts';
import { endMesh, startMesh } from './mesh.ts';

afterEach(endMesh);

it('a reworded note is printed once, and a reworded question still stops a deploy', async () => {
  useOtherWords();
  const host = await startMesh();
  async function deploy(volumes: string[], typed: string, ...flags: string[]) {
    const file = join(host.dir, 'desk.yml');
    const web = {
      image: 'x',
      command: ['sleep', '1000'],
      volumes,
      deploy: { update_config: { order: 'start-first' } },
    };
    writeFileSync(file, JSON.stringify({ services: { web }, volumes: { a: {} } }));
    const stdin = Object.assign(new PassThrough().end(typed), { isTTY: true });
    const { code, err } = await shoal(['deploy', '-d', '-f', file, 'desk', ...flags], {
      socket: host.socket,
      isTerminal: true,
      stdin,
    });
    return { code, findings: new Set(err.match(/[0-9a-f]{40}/g)).size };
  }
  expect(await deploy(['a:/a'], '')).toEqual({ code: 0, findings: 1 });
  await expect.poll(async () => (await on(host, 'ps')).out).toContain('running');
  expect(await deploy(['a:/a'], '')).toEqual({ code: 0, findings: 0 });
  expect(await deploy(['a:/a'], '', '--verbose')).toEqual({ code: 0, findings: 1 });
  expect(await deploy([], 'n\n')).toEqual({ code: 1, findings: 1 });
  expect(await deploy([], 'y\n')).toEqual({ code: 0, findings: 1 });
});
