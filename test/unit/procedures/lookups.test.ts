/** What an agent finds out by asking other hosts. */
import { expect, it } from 'vitest';
import { readSelectedLogs } from '../../../agent/features/gather/follow-several.ts';
import type { LogLine, VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { carryOut } from './ask.ts';
import { newMesh, service } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { writeFiles } from './fakes/files.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { kill, play } from './mesh.ts';

fakeMachine();

it('measures a standby', async () => {
  const { bed, deploy, homeOf } = await newMesh(2);
  await deploy('s', [
    service('s_db', 'v1', ['s_d'], {}, standbyLabels({ s_d: { copies: 1, everyMs: 2_000 } })),
  ]);
  writeFiles(folderOf(homeOf('s_d').docker, 's_d'), { rows: 'x'.repeat(100_000) });
  await play(bed, 5_000);
  const [volume] = await carryOut<VolumeInfo[]>(bed, homeOf('s_d'), {
    route: 'GET /volumes',
    query: { sizes: 'true' },
  });
  expect(volume?.standby?.copies[0]?.bytes).toBeGreaterThanOrEqual(100_000);
});

it.each([1, 2])(
  'fails to read logs only if no task is reached, though all are silent: %i tasks',
  async (Replicas) => {
    const { bed, deploy, state } = await newMesh(2);
    await deploy('s', [{ ...service('s_web', 'v1', []), Mode: { Replicated: { Replicas } } }]);
    const [asker, lost] = [...bed.machines.values()].sort(
      (a, b) => a.docker.containers.size - b.docker.containers.size,
    );
    kill(bed, lost!);
    const member = { ...asker!.member, engine: { ...asker!.member.engine, logs: async function* () {} } };
    const chosen = [...state().services.values()].map((one) => ({ service: one, slot: null, hostId: null }));
    const query = { follow: false, untilEnd: false, previous: false, tail: undefined, sinceMs: undefined };
    const lines: LogLine[] = [];
    enter(asker!.life, () =>
      readSelectedLogs(
        member as never,
        () => chosen,
        query,
        member.closing,
        async (line) => void lines.push(line),
      ),
    );
    await play(bed, 10_000);
    expect(lines.map(({ isFailure }) => isFailure)).toEqual(Replicas === 1 ? [undefined, true] : [undefined]);
  },
);
