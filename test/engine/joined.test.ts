/** A container has the network, processes, memory and volumes of those that it has joined. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Engine } from '../../agent/drivers/engine/engine.ts';
import type { ContainerPlan, EngineEvent, ObservedContainer } from '../../protocol/base/engine.ts';
import { JOINED_CONTAINERS_LABEL } from '../../protocol/base/formats/labels.ts';
import {
  type JoinedContainer,
  joinedContainersLabel,
  withJoined,
} from '../../protocol/reconcile/containers/joined.ts';
import { dockerBed, plan } from './beds.ts';
import { TEST_IMAGE, whyNoDockerd } from './dockerd.ts';
import { isInventory, type Recorder, record } from './record.ts';

const without = whyNoDockerd();
type Answer = Extract<EngineEvent, { event: 'started' | 'startFailed' }>;
const WITH_VOLUME = 'shoal-test/with-volume:latest';

let bed: Awaited<ReturnType<typeof dockerBed>>;
let engine: Engine;
let seen: Recorder;

beforeAll(async () => {
  if (without) return;
  bed = await dockerBed();
  const { docker } = bed.daemon;
  const made = await docker.createContainer({ Image: TEST_IMAGE, Cmd: ['true'] });
  const [repo, tag] = WITH_VOLUME.split(':');
  await made.commit({ repo, tag, changes: 'VOLUME /site' });
  engine = bed.open();
  seen = record(engine);
  await seen.until('inventory', isInventory);
});

afterAll(async () => {
  await engine?.close();
  await bed?.close();
});

async function start(container: ContainerPlan): Promise<ObservedContainer> {
  engine.perform({ op: 'start', container });
  const answer = await seen.until(
    container.name,
    (event): event is Answer =>
      (event.event === 'started' && event.container.name === container.name) ||
      (event.event === 'startFailed' && event.claim === container.claim),
  );
  if (answer.event !== 'started') throw new Error(JSON.stringify(answer));
  return answer.container;
}

test.skipIf(without)(`joined containers${without ? `: ${without}` : ''}`, async () => {
  const app = await start(
    plan('app.1', 'hostname > /site/name; exec sleep 1000', {
      image: WITH_VOLUME,
      options: { HostConfig: { IpcMode: 'shareable' } },
    }),
  );
  const parts = ['network', 'pid', 'ipc', 'volumes'] as const;
  const joined = parts.map(
    (part): JoinedContainer => ({
      join: { part, service: 'app', isReadOnly: part === 'volumes' },
      container: app,
    }),
  );
  const script =
    'until test -s /site/name; do sleep 0.1; done; cat /site/name; hostname -i; ps | grep -c sleep';
  const web = await start(
    plan('web.1', `${script}; touch /site/x 2>&1; exec sleep 1000`, {
      options: withJoined({}, joined),
      labels: { [JOINED_CONTAINERS_LABEL]: joinedContainersLabel(joined) },
    }),
  );
  expect(web.joined).toBe('app.1');
  const lines: string[] = [];
  for await (const { line } of engine.logs('web.1', { follow: true, signal: AbortSignal.timeout(60_000) })) {
    lines.push(line);
    if (lines.length === 4) break;
  }
  const { Config, HostConfig } = await bed.daemon.docker.getContainer('web.1').inspect();
  expect(lines[0]).toBe(app.id.slice(0, 12));
  expect(lines[1]).toContain(app.address);
  expect(Number(lines[2])).toBeGreaterThan(0);
  expect(lines[3]).toContain('Read-only file system');
  expect(Config.Labels[JOINED_CONTAINERS_LABEL]).toBe('app.1');
  expect(HostConfig.IpcMode).toMatch(/^container:/);
});
