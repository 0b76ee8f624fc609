/** What people and networks may do to the copies of one volume. */
import { existsSync, statSync, utimesSync } from 'node:fs';
import { replaceableMarkPath } from '../../../../agent/drivers/engine/replace-folder.ts';
import { isBindPath } from '../../../../protocol/base/formats/folder.ts';
import { boot } from '../../../../sim/machine/host.ts';
import { heal, split } from '../../../../sim/mesh/mesh.ts';
import { ask, type Order } from '../ask.ts';
import { service } from '../crm.ts';
import { endContainer, folderOf } from '../fakes/engine.ts';
import { enter } from '../fakes/life.ts';
import { type Machine, play, pullPlug } from '../mesh.ts';
import { choose, give, hostsOf, remove, type Scene, STOP_MS, settle, type } from './copies.ts';
import { HEALING_MS, hears, READER, writesOn, writingHosts, writingTasks } from './ledger.ts';
import { wallOf } from './oracle.ts';
import { ordersOf } from './reading.ts';
import { RELEASES, stackOf } from './week.ts';

interface Step {
  /** how often the step is drawn now; 0: it makes no sense */
  weight(scene: Scene): number;
  take(scene: Scene): Promise<unknown>;
  keepsContainers?: boolean;
}

const WRITER = 'shop_app';

const isWriting = ({ bed }: Scene, machine: Machine): boolean => writingHosts(bed).includes(machine);
const idleHosts = (scene: Scene): Machine[] => hostsOf(scene).filter((one) => !isWriting(scene, one));
const unusedCopies = (scene: Scene): Machine[] =>
  idleHosts(scene).filter((one) => writesOn(one, scene.volume).size > 0);

/** Picks a host that can pass a command on to `target`. */
const near = (scene: Scene, target: Machine): Machine =>
  scene.pick(hostsOf(scene).filter((one) => hears(scene.bed, one, target)));

/** Lists the hosts to which a task could move. */
const targetsIn = (scene: Scene, hosts: Machine[]): Machine[] =>
  hosts.filter((one) => writingHosts(scene.bed).some((source) => hears(scene.bed, source, one)));

const moveAmong = (weight: number, hosts: (scene: Scene) => Machine[]): Step => ({
  weight: (scene) => (targetsIn(scene, hosts(scene)).length > 0 ? weight : 0),
  take: (scene) => move(scene, scene.pick(targetsIn(scene, hosts(scene)))),
});

async function move(scene: Scene, target: Machine): Promise<void> {
  await type(scene, near(scene, target), `volume move ${scene.volume} --to ${target.host.name}`);
  await settle(scene);
}

/** An outsider writes to the target's old copy once the move has checked it. */
async function moveOntoOutsider(scene: Scene): Promise<void> {
  const { bed, ledger } = scene;
  const target = scene.pick(targetsIn(scene, unusedCopies(scene)));
  const ignore = (): void => undefined;
  bed.onStep = (machine, name) => {
    if (machine !== target || !name.startsWith('copy half')) return;
    ledger.write(target);
    bed.onStep = ignore;
  };
  await move(scene, target);
  bed.onStep = ignore;
}

/** The kernel dates files by the real clock, so the spare marks go forward in place of it. */
async function setClocksBack(scene: Scene): Promise<void> {
  const marks = unusedCopies(scene).map(({ docker }) => replaceableMarkPath(folderOf(docker, scene.volume)));
  for (const mark of marks.filter(existsSync)) {
    const later = new Date(statSync(mark).mtimeMs + 3_600_000);
    utimesSync(mark, later, later);
  }
}

export async function deploy(scene: Scene, asker: Machine): Promise<void> {
  const { volume, protection, hasReader } = scene;
  const image = scene.pick(RELEASES);
  const checkout = isBindPath(volume) ? { [volume]: './data' } : {};
  const body = { ...stackOf(image, protection, [volume]), checkout };
  body.services[0]!.Mode = { Replicated: { Replicas: scene.replicas } };
  if (scene.isAnonymous)
    body.services[0]!.TaskTemplate.ContainerSpec['Mounts'] = [{ Type: 'volume', Target: '/store' }];
  if (hasReader) {
    const reader = service('shop_dump', image, [`${volume}:ro`]);
    reader.TaskTemplate.ContainerSpec.Labels = { run: READER };
    body.services.push(reader);
  }
  await give(scene, asker, `deploy ${image}${hasReader ? ' with a reader' : ''}`, {
    route: 'POST /deploy',
    body,
  });
  await settle(scene);
}

const cutOff = (weight: number, hosts: (scene: Scene) => Machine[]): Step => ({
  weight: (scene) => (scene.cutOff || hosts(scene).length === 0 ? 0 : weight),
  take(scene) {
    const victim = scene.pick(hosts(scene));
    const others = hostsOf(scene).flatMap((one) => (one === victim ? [] : one.host));
    scene.diary.push(`  ${victim.host.name}`);
    scene.cutOff = victim;
    split(scene.bed.mesh, [victim.host], others);
    return settle(scene);
  },
});

const cutOffCopies = (scene: Scene): Machine[] => unusedCopies(scene).filter((one) => one === scene.cutOff);

const useAmong = (weight: number, hosts: (scene: Scene) => Machine[]): Step => ({
  weight: (scene) => (hosts(scene).length > 0 ? weight : 0),
  take(scene) {
    const chosen = scene.pick(hosts(scene));
    return choose(scene, near(scene, chosen), chosen, `volume use ${scene.volume} ${chosen.host.name}`);
  },
});

const scaleTo = (replicas: number): Order => ({
  route: 'POST /services/:service/scale',
  params: { service: WRITER },
  body: { replicas },
});

const RESTART: Order = {
  route: 'POST /services/:service/update',
  params: { service: WRITER },
  body: { force: true },
};

/** A person chooses another copy while the task is still stopping after `first`. */
const useWhileStopping = (first: Order, second?: Order): Step => ({
  weight: (scene) => (unusedCopies(scene).length > 0 && !scene.cutOff ? 1 : 0),
  async take(scene) {
    const chosen = scene.pick(unusedCopies(scene));
    await beginStop(scene, chosen, first);
    const line = `volume use ${scene.volume} ${chosen.host.name}`;
    await choose(scene, chosen, chosen, line, second);
  },
});

/** Gives an order that ends the task, and goes on while the task is still stopping. */
async function beginStop(scene: Scene, asker: Machine, order: Order): Promise<void> {
  await give(scene, asker, order.route, order);
  await play(scene.bed, STOP_MS / 4);
}

async function moveWhileScalingDown(scene: Scene): Promise<void> {
  const target = scene.pick(idleHosts(scene));
  await beginStop(scene, target, scaleTo(0));
  await type(scene, target, `volume move ${scene.volume} --to ${target.host.name}`);
  await give(scene, target, 'scale up', scaleTo(1));
  await settle(scene);
}

async function deployWhileRemoving(scene: Scene): Promise<void> {
  const asker = scene.pick(hostsOf(scene));
  await beginStop(scene, asker, { route: 'DELETE /stacks/:stack', params: { stack: 'shop' } });
  await deploy(scene, asker);
}

/** Drains the writer's host, with or without its data, and activates it again. */
async function drain(scene: Scene): Promise<void> {
  const [asker, params] = [scene.pick(hostsOf(scene)), { host: writingHosts(scene.bed)[0]!.host.name }];
  Object.assign(asker.member, { firewall: { known: () => [] } });
  const body = { withData: scene.pick([false, true]), timeoutMs: 0 };
  const query = { confirm: 'all' };
  await give(scene, asker, `drain ${JSON.stringify(body)}`, {
    route: 'POST /hosts/:host/drain',
    params,
    body,
    query,
  });
  await settle(scene);
  const active = { availability: 'active' };
  await give(scene, asker, 'activate', { route: 'POST /hosts/:host/availability', params, body: active });
  await settle(scene);
}

/** `volume rm` leaves the files of a folder, which would then be no copy that the mesh knows. */
const removeAmong = (weight: number, hosts: (scene: Scene) => Machine[]): Step => ({
  weight: (scene) => (hosts(scene).length > 0 && !isBindPath(scene.volume) ? weight : 0),
  take(scene) {
    const holder = scene.pick(hosts(scene));
    return remove(scene, near(scene, holder), holder);
  },
});

const DATA_STEPS = {
  move: moveAmong(4, idleHosts),
  moveBack: moveAmong(4, unusedCopies),
  moveOntoOutsider: { weight: moveAmong(1, unusedCopies).weight, take: moveOntoOutsider },
  outsider: {
    weight: (scene) => (unusedCopies(scene).length > 0 ? 2 : 0),
    async take(scene) {
      const { host } = scene.ledger.write(scene.pick(unusedCopies(scene)));
      scene.diary.push(`  ${host}`);
    },
  },
  setClocksBack: { weight: (scene) => (unusedCopies(scene).length > 0 ? 1 : 0), take: setClocksBack },
  use: useAmong(3, unusedCopies),
  useWhileRestarting: useWhileStopping(RESTART),
  useWhileScalingDown: useWhileStopping(scaleTo(0), scaleTo(1)),
  moveWhileScalingDown: { weight: ({ cutOff }) => (cutOff ? 0 : 1), take: moveWhileScalingDown },
  // As under Compose, a service that is deployed again gets new anonymous volumes.
  deployWhileRemoving: {
    weight: ({ cutOff, isAnonymous }) => (cutOff || isAnonymous ? 0 : 1),
    take: deployWhileRemoving,
  },
  drain: { weight: ({ cutOff, isAnonymous }) => (isAnonymous && !cutOff ? 2 : 0), take: drain },
  useCutOff: useAmong(1, cutOffCopies),
  backup: {
    weight: ({ hasBackup, cutOff }) => (hasBackup || cutOff ? 0 : 3),
    async take(scene) {
      scene.hasBackup = await type(scene, scene.pick(hostsOf(scene)), 'backups run shop');
    },
  },
  restore: {
    weight: ({ hasBackup }) => (hasBackup ? 2 : 0),
    take(scene) {
      const chosen = scene.pick(hostsOf(scene));
      const line = `volume restore ${scene.volume} --at latest --host ${chosen.host.name} --overwrite`;
      return choose(scene, near(scene, chosen), chosen, line);
    },
  },
  removeCopy: removeAmong(2, unusedCopies),
  removeCutOff: removeAmong(3, cutOffCopies),
  deploy: {
    weight: ({ cutOff }) => (cutOff ? 2 : 1),
    take: (scene) => deploy(scene, scene.cutOff ?? scene.pick(hostsOf(scene))),
  },
  addReader: {
    weight: ({ hasReader, cutOff, isAnonymous }) => (hasReader || !cutOff || isAnonymous ? 0 : 4),
    take(scene) {
      scene.hasReader = true;
      return deploy(scene, scene.cutOff!);
    },
  },
  cutOffWriter: cutOff(2, ({ bed }) => writingHosts(bed)),
  cutOffOther: cutOff(2, idleHosts),
  cutOffCopy: cutOff(2, unusedCopies),
  heal: {
    weight: ({ cutOff }) => (cutOff ? 5 : 0),
    take(scene) {
      scene.cutOff = null;
      scene.ledger.healedAt = wallOf(scene.bed);
      heal(scene.bed.mesh);
      return play(scene.bed, HEALING_MS);
    },
  },
} satisfies Record<string, Step>;

async function crash(scene: Scene): Promise<void> {
  const { machine, container } = scene.pick(writingTasks(scene.bed));
  endContainer(container);
  container.seen.exitCode = 137;
  enter(machine.life, () => machine.docker.report?.(container.seen.name));
  await settle(scene);
}

async function reboot(scene: Scene): Promise<void> {
  const machine = scene.pick(writingHosts(scene.bed));
  pullPlug(scene.bed, machine);
  boot(machine.host);
  await settle(scene);
}

/** A person cancels a move as soon as it has stopped the tasks. */
async function cancelMove(scene: Scene): Promise<void> {
  const { bed, volume } = scene;
  const line = `volume move ${volume} --to ${scene.pick(idleHosts(scene)).host.name}`;
  const asked = ask(writingHosts(bed)[0]!, ordersOf(line).order);
  bed.onStep = (_, name) => name.startsWith('stop the tasks') && asked.cancel?.();
  await play(bed, 60_000, asked.end);
  bed.onStep = () => undefined;
  scene.diary.push(`  shoal ${line}: ${asked.end()} ${asked.said.join('; ')}`);
  await settle(scene);
}

async function scale(scene: Scene): Promise<void> {
  scene.replicas = scene.pick([1, 2, 3].filter((count) => count !== scene.replicas));
  await give(scene, scene.pick(hostsOf(scene)), `scale to ${scene.replicas}`, scaleTo(scene.replicas));
  await settle(scene);
}

/** What happens to the containers of a mesh that is not split. */
const TASK_STEPS = {
  crash: { weight: () => 2, take: crash, keepsContainers: true },
  reboot: { weight: () => 2, take: reboot, keepsContainers: true },
  cancelMove: { weight: () => 2, take: cancelMove, keepsContainers: true },
  // Each replica has anonymous volumes of its own.
  scale: { weight: ({ isAnonymous }) => (isAnonymous ? 0 : 4), take: scale },
} satisfies Record<string, Step>;

export type CopyStep = keyof typeof DATA_STEPS | keyof typeof TASK_STEPS;
export const COPY_STEPS: Record<CopyStep, Step> = { ...DATA_STEPS, ...TASK_STEPS };

const drawAmong = (scene: Scene, names: string[]): CopyStep =>
  scene.pick(names.flatMap((name) => Array(COPY_STEPS[name as CopyStep].weight(scene)).fill(name)));

export const drawCopyStep = (scene: Scene): CopyStep => drawAmong(scene, Object.keys(DATA_STEPS));

export const drawTaskStep = (scene: Scene): CopyStep =>
  drawAmong(scene, [...Object.keys(TASK_STEPS), 'move', 'use', 'deploy', 'backup', 'restore']);
