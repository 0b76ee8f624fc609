import { type Engine, openEngine } from '../../../agent/drivers/engine/engine.ts';
import type { EngineTiming } from '../../../agent/drivers/engine/timing.ts';
import type { EngineOp } from '../../../protocol/base/engine.ts';
import type { Outage } from '../../../sim/engine/engine.ts';
import type { LostAnswer } from '../../../sim/engine/trouble.ts';
import { HOST, MESH, QUICK } from '../../engine/beds.ts';
import { eventually, raiseDockerd, TEST_IMAGE, type TestDockerd, untilReady } from '../../engine/dockerd.ts';
import { type Fault, type FaultyProxy, faultyProxy } from '../../engine/proxy.ts';
import { outagesOnce } from '../../engine/record.ts';
import { BEHAVIOURS, imageOf } from './model-behaviours.ts';
import type { ForeignKind, Hands, Side } from './model-side.ts';
import { tracer } from './model-trace.ts';

/** Times until an outage is noticed or an answer given up, long enough for a slow machine. */
const TIMING: Partial<EngineTiming> = {
  ...QUICK,
  pingEveryMs: 100,
  pingDeadlineMs: 10_000,
  callMs: 5_000,
  createMs: 10_000,
  startMs: 10_000,
  removeMs: 10_000,
};

const LABELS: Record<ForeignKind, Record<string, string>> = {
  'no labels': {},
  'other host': { 'shoal.mesh': MESH, 'shoal.host': 'host-other', 'shoal.claim': 'theirs|1' },
  'other mesh': { 'shoal.mesh': 'mesh-other', 'shoal.host': HOST, 'shoal.claim': 'theirs|1' },
};

const ENDS: Record<Outage, (daemon: TestDockerd) => Promise<void>> = {
  stopped: (daemon) => daemon.stop(),
  // A killed daemon leaves its containers to the next one, which keeps them if asked to.
  'live-restore': (daemon) => daemon.kill(),
  'power lost': (daemon) => daemon.killAll(),
};

/** A private dockerd behind a proxy that breaks things, with the agent's own driver. */
export async function realSide(): Promise<Side> {
  const daemon = await raiseDockerd();
  const proxy = await faultyProxy(daemon.socket, `${daemon.socket}.proxy`);
  await tagImages(daemon);
  let engine: Engine | null = null;
  let trace = tracer();
  let lines: string[] = [];
  let awake: () => void = () => undefined;

  function attach(): void {
    engine = openEngine(proxy.url, { mesh: () => MESH, host: HOST }, { timing: TIMING });
    const isNews = outagesOnce();
    engine.start((event) => {
      if (!isNews(event)) return;
      lines.push(trace(event));
      awake();
    });
  }

  async function take(count: number, may: string[], ms: number): Promise<string[]> {
    const deadline = performance.now() + ms;
    while (lines.filter((line) => !may.includes(line)).length < count) {
      const left = deadline - performance.now();
      if (left <= 0) break;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        awake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    return lines.splice(0);
  }

  async function begin(): Promise<void> {
    await engine?.close();
    proxy.rule(() => 'pass');
    await daemon.clear();
    await tagImages(daemon);
    trace = tracer();
    lines = [];
    attach();
  }

  const agent = {
    async endAgent(midst?: 'creating' | 'stopping') {
      if (midst) await reachMidst(proxy, midst);
      await engine?.close();
      engine = null;
      // The dead agent's requests are lost with it.
      proxy.rule(() => 'pass');
    },
    async beginAgent() {
      attach();
    },
  };
  return {
    hands: { ...peopleOf(daemon), ...machineOf(daemon, proxy), ...networkOf(proxy), ...agent },
    perform: (op: EngineOp) => engine?.perform(op),
    take,
    now: () => performance.now(),
    contents: () => contents(daemon),
    begin,
    async close() {
      await engine?.close();
      await proxy.close();
      await daemon.close();
    },
  };
}

/**
 * Waits until the engine has created the container, or has begun to stop it. The agent gets no answer, and
 * nothing that it asks for after that gets through: so it is in the midst for as long as a busy machine needs
 * to end it.
 */
async function reachMidst(proxy: FaultyProxy, midst: 'creating' | 'stopping'): Promise<void> {
  const call = midst === 'creating' ? '/containers/create' : '/stop';
  const count = midst === 'creating' ? proxy.done : proxy.sent;
  const before = count(call);
  let isThere = false;
  proxy.rule((method, path) => {
    if (isThere) return method === 'GET' ? 'pass' : 'swallow';
    isThere = path.includes(call);
    return isThere ? 'hideAnswer' : 'pass';
  });
  await eventually(`${call} at the engine`, 180_000, () => count(call) > before);
}

async function tagImages({ docker }: TestDockerd): Promise<void> {
  for (const name of Object.keys(BEHAVIOURS)) {
    const [repo = '', tag = ''] = imageOf(name).split(':');
    await docker.getImage(TEST_IMAGE).tag({ repo, tag });
  }
}

async function contents({ docker }: TestDockerd): Promise<string[]> {
  const all = await docker.listContainers({ all: true });
  // The next step may end these containers, which must hear it.
  for (const { Id, Image, State } of all)
    if (Image === imageOf('gentle') && State === 'running') await untilReady(docker, Id);
  return all.map(({ Names, State }) => `${Names[0]?.slice(1)} ${State}`).sort();
}

function peopleOf({ docker }: TestDockerd) {
  const at = (name: string) => docker.getContainer(name);
  const run = async (name: string, script: string): Promise<void> => {
    const command = await at(name).exec({ Cmd: ['sh', '-c', script] });
    (await command.start({ Detach: true })).resume();
  };
  return {
    kill: (name: string) => at(name).kill(),
    stop: (name: string) => at(name).stop({ t: 0 }),
    start: (name: string) => at(name).start(),
    remove: (name: string) => at(name).remove({ force: true }),
    rename: (name: string, to: string) => at(name).rename({ name: to }),
    pause: (name: string) => at(name).pause(),
    unpause: (name: string) => at(name).unpause(),
    sicken: (name: string) => run(name, 'rm -f /ok; touch /decided'),
    cure: (name: string) => run(name, 'touch /ok /decided'),
    killForeign: (name: string) => at(name).kill(),
    removeImage: (image: string) => docker.getImage(image).remove({ force: true }),
    async makeForeign(name: string, kind: ForeignKind, ports: number[] = []) {
      const PortBindings = Object.fromEntries(ports.map((port) => ['80/tcp', [{ HostPort: String(port) }]]));
      const what = { Image: TEST_IMAGE, Cmd: ['sleep', '1000'], Labels: LABELS[kind] };
      const container = await docker.createContainer({
        name,
        ...what,
        ExposedPorts: ports.length > 0 ? { '80/tcp': {} } : {},
        HostConfig: { PortBindings },
      });
      await container.start();
    },
  } satisfies Partial<Hands>;
}

function machineOf(daemon: TestDockerd, proxy: FaultyProxy) {
  return {
    hang: () => daemon.freeze(),
    wake: async () => daemon.thaw(),
    stopEngine: (why: Outage) => ENDS[why](daemon),
    startEngine: (why: Outage) => daemon.start(why === 'live-restore' ? ['--live-restore'] : []),
    async loseEvents(meanwhile: () => Promise<void>) {
      proxy.mute('/events');
      await meanwhile();
      await eventually('an event to be lost', 180_000, () => proxy.muted() > 0);
      proxy.mute(null);
      proxy.cut('/events');
    },
  } satisfies Partial<Hands>;
}

function networkOf(proxy: FaultyProxy) {
  return {
    async failCalls(meanwhile: () => void) {
      const hits = proxy.hits();
      proxy.rule((_, path) => (/\/(events|_ping)/.test(path) ? 'pass' : 'serverError'));
      meanwhile();
      await eventually('a call to fail', 180_000, () => proxy.hits() > hits);
      proxy.rule(() => 'pass');
    },
    async loseAnswers(of: LostAnswer) {
      proxy.rule(lossOf(of));
    },
    async keepAnswers() {
      proxy.rule(() => 'pass');
    },
  } satisfies Partial<Hands>;
}

function lossOf(of: LostAnswer): (method: string, path: string) => Fault {
  let isStarted = false;
  return (method, path) => {
    const isStart = method === 'POST' && path.includes('/start');
    if (of === 'create') return path.includes('/containers/create') ? 'hideAnswer' : 'pass';
    if (isStart) isStarted = true;
    if (isStart) return 'hideAnswer';
    const isOfOne = path.includes('/containers/') && !path.includes('/containers/json');
    return of !== 'start' && isStarted && isOfOne ? 'swallow' : 'pass';
  };
}
