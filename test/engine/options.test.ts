/** A real dockerd takes everything that the registry of container options makes of a specification. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Engine } from '../../agent/drivers/engine/engine.ts';
import type { EngineEvent } from '../../protocol/base/engine.ts';
import { containerOptions } from '../../protocol/model/services/options/index.ts';
import { MADE, specWith } from '../unit/services/option-values.ts';
import { dockerBed, plan } from './beds.ts';
import { whyNoDockerd } from './dockerd.ts';
import { isInventory, type Recorder, record } from './record.ts';

const without = whyNoDockerd();
type Answer = Extract<EngineEvent, { event: 'started' | 'startFailed' }>;
const isAnswer = ({ event }: EngineEvent): boolean => event === 'started' || event === 'startFailed';

let bed: Awaited<ReturnType<typeof dockerBed>>;
let engine: Engine;
let seen: Recorder;

beforeAll(async () => {
  if (without) return;
  bed = await dockerBed();
  engine = bed.open();
  seen = record(engine);
  await seen.until('inventory', isInventory);
});

afterAll(async () => {
  await engine?.close();
  await bed?.close();
});

/** Options that need hardware, a kernel, a file system or a Docker which few machines have. */
const RARE =
  /\.(Mounts|Annotations|Blkio\w+|CgroupParent|CpuRealtime\w+|CpusetCpus|DeviceRequests|StorageOpt)$/;
/** Docker takes these, and leaves them out on some kernels. */
const DROPPED = /\.(MemorySwap|MemorySwappiness|OomKillDisable)$/;
/** Options that exclude `cpus` and `hostname`. */
const SECOND = /\.(CpuPeriod|CpuQuota|UTSMode)$/;

// `volumes.test.ts` and `folders.test.ts` try mounts, which need a volume or folder on the host.
const tried = Object.entries(MADE).filter(([key]) => !RARE.test(key));

test.skipIf(without).each([
  ['all.1', tried.filter(([key]) => !SECOND.test(key))],
  ['all.2', tried.filter(([key]) => SECOND.test(key))],
])(
  `container %s has many at once, and a log that can be read${without ? `: ${without}` : ''}`,
  async (name, made) => {
    const values = Object.fromEntries(made.map(([key, [value]]) => [key, value]));
    const options = containerOptions(specWith(values));
    const ports = [{ protocol: 'tcp' as const, target: 80, published: 0 }];
    const from = seen.mark();
    engine.perform({ op: 'start', container: plan(name, 'echo one; sleep 1000', { options, ports }) });
    const answer = await seen.until('answer', (event): event is Answer => isAnswer(event), { from });
    expect(answer, JSON.stringify(answer)).toMatchObject({
      event: 'started',
      container: { ports: [name === 'all.1' ? { address: '127.0.0.1' } : {}] },
    });
    const { Config, HostConfig, NetworkSettings } = await bed.daemon.docker.getContainer(name).inspect();
    // Docker 29 reports the hardware address only with the container's network.
    const MacAddress = Object.values(NetworkSettings.Networks)[0]?.MacAddress;
    const signal = AbortSignal.timeout(60_000);
    for await (const { line } of engine.logs(name, { follow: true, signal })) {
      expect(line).toBe('one');
      break;
    }
    for (const [key, [, wanted]] of made)
      if (!DROPPED.test(key)) expect({ ...Config, MacAddress, HostConfig }).toMatchObject(wanted);
  },
);
