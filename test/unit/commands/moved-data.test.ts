/** What the commands that move and list volumes say about a small stack. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { endContainer, runningOn } from '../procedures/fakes/engine.ts';
import { endMesh, startMesh } from './mesh.ts';

afterEach(endMesh);

/** The database runs on h1, which also serves the API. */
async function deployed() {
  const { dir: cwd, socket, bed } = await startMesh(2);
  const run = (line: string) => shoal(line.split(' '), { socket, cwd });
  const services = { db: { image: 'db', volumes: ['rows:/data'] } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name: 's', services, volumes: { rows: {} } }));
  for (const line of ['host pause h2', 'deploy', 'host activate h2'])
    expect(await run(line)).toMatchObject({ code: 0 });
  return { bed, run };
}

it('a drain with data ends once the moved tasks run', async () => {
  const { bed, run } = await deployed();
  expect(await run('host drain h1 --with-data')).toMatchObject({ code: 0 });
  expect(runningOn(bed.machines.get('h2')!.docker)).toHaveLength(1);
});

it('a drain with data fails if a moved task does not come up', async () => {
  const { bed, run } = await deployed();
  bed.onStart = (_, container) => {
    endContainer(container);
    container.seen.exitCode = 1;
  };
  expect(await run('host drain h1 --with-data --timeout 8s')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/h1 is drained, but not all moved tasks are running.*shoal why s_db.1/),
  });
});
