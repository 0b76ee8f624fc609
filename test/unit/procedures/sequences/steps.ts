import { isoText } from '../../../../protocol/base/time.ts';
import { allVolumeFailovers, setAsideVolumes } from '../../../../protocol/model/volumes/aside.ts';
import { boot } from '../../../../sim/machine/host.ts';
import { ask } from '../ask.ts';
import { type Machine, play, pullPlug } from '../mesh.ts';
import { DB, UPLOADS } from '../shop.ts';
import { checkPromise, run } from './laws.ts';
import { wallOf } from './oracle.ts';
import {
  attempt,
  isWell,
  machinesOf,
  PROTECTIONS,
  type Protection,
  primaryOf,
  problemsIn,
  RELEASES,
  stackOf,
  stateIn,
  type Week,
} from './week.ts';

interface Step {
  /** how often the step is drawn now; 0: it makes no sense */
  weight(week: Week): number;
  take(week: Week, advice: string[]): Promise<unknown>;
}

const NOTICE_MS = 15_000;

const brokenIn = (week: Week): Machine | undefined => machinesOf(week).find((one) => !isWell(one));
const asidesIn = (week: Week) => setAsideVolumes(stateIn(week)).filter(({ isGone }) => !isGone);
const anyHost = (week: Week): string => week.pick(machinesOf(week).filter(isWell)).host.name;
const ifBroken =
  (weight: number, otherwise = 0) =>
  (week: Week) =>
    brokenIn(week) ? weight : otherwise;
const ifSaved = (weight: number) => (week: Week) => (week.backups.length > 0 ? weight : 0);
const ifUnrenewed = (weight: number) => (week: Week) =>
  week.hasBadRepository && week.backups.length > 1 ? weight : 0;
const ifFailedOver = (weight: number) => (week: Week) =>
  allVolumeFailovers(stateIn(week)).length > 0 ? weight : 0;
const command = (weight: Step['weight'], line: (week: Week) => string): Step => ({
  weight,
  take: (week) => run(week, line(week)),
});

export async function deploy(week: Week, protection: Protection): Promise<void> {
  const image = week.pick(RELEASES);
  const { isDone, text } = await attempt(week, {
    route: 'POST /deploy',
    body: stackOf(image, protection, week.volumes),
  });
  week.diary.push(`  ${image}, ${protection}: ${isDone ? 'done' : text}`);
  if (isDone) week.protection = protection;
  await play(week.bed, NOTICE_MS);
}

function fillDisk({ bed }: Week, machine: Machine): void {
  machine.host.disk.isFull = true;
  // An agent notices at its next write.
  const body = { set: { at: String(wallOf(bed)) }, remove: [] };
  ask(machine, { route: 'POST /hosts/:host/labels', params: { host: machine.host.name }, body });
}

const cutPower = ({ bed }: Week, machine: Machine): void => pullPlug(bed, machine);

/** One host is broken at a time, so that another can take commands. */
const mishap = (harm: typeof fillDisk, isOfPrimary: boolean): Step => ({
  weight(week) {
    if (brokenIn(week) || machinesOf(week).length < 2 || !primaryOf(week)) return 0;
    return isOfPrimary ? 4 : 1;
  },
  take(week) {
    const victim = week.pick(machinesOf(week).filter((one) => (one === primaryOf(week)) === isOfPrimary));
    week.diary.push(`  ${victim.host.name}`);
    harm(week, victim);
    return play(week.bed, NOTICE_MS);
  },
});

export const STEPS = {
  deploy: { weight: () => 2, take: (week) => deploy(week, week.pick(PROTECTIONS)) },
  protect: {
    weight: ({ protection }) => (protection === 'none' ? 3 : 0),
    take: (week) => deploy(week, 'fenced'),
  },
  backup: {
    weight: ifBroken(1, 5),
    async take(week) {
      week.bed.repository.isReadOnly = false;
      if (await run(week, 'backups run shop')) week.backups.push(isoText(wallOf(week.bed) - 2_000));
      week.bed.repository.isReadOnly = week.hasBadRepository;
    },
  },
  restore: command(ifSaved(3), () => 'restore shop --at latest --overwrite'),
  restoreFirst: command(ifSaved(1), ({ backups }) => `restore shop --at ${backups[0]} --overwrite`),
  restoreAny: command(ifSaved(1), ({ pick, backups }) => `restore shop --at ${pick(backups)} --overwrite`),
  restoreVolume: command(
    ifSaved(1),
    ({ pick, backups }) =>
      `volume restore ${pick([DB, UPLOADS])} --at ${pick(['latest', ...backups])} --overwrite`,
  ),
  restoreDb: command(ifUnrenewed(6), ({ backups }) => `volume restore ${DB} --at ${backups[0]} --overwrite`),
  restoreLost: command(ifUnrenewed(4), () => 'restore shop'),
  revert: command(
    (week) => Math.min(3, asidesIn(week).length),
    (week) => `volume revert ${week.pick(asidesIn(week)).name}`,
  ),
  failover: command(ifBroken(6, 1), () => 'failover shop'),
  force: command(ifBroken(2, 1), () => 'failover shop --force'),
  undo: command(ifFailedOver(3), () => 'failover shop --undo'),
  keep: command(ifFailedOver(1), () => 'failover shop --keep'),
  move: command(ifBroken(1, 2), (week) => `volume move ${DB} --to ${anyHost(week)}`),
  remove: command(ifBroken(2), (week) => `host rm ${brokenIn(week)!.host.name}`),
  obey: {
    weight: ({ advice }) => (advice.length > 0 ? 4 : 0),
    async take(week, advice) {
      const line = week.pick(advice).replace('HOST', anyHost(week));
      await run(week, line, { isAdvised: true });
    },
  },
  cut: mishap(cutPower, true),
  cutOther: mishap(cutPower, false),
  fill: mishap(fillDisk, true),
  fillOther: mishap(fillDisk, false),
  repair: {
    weight: ifBroken(6),
    take(week) {
      const { host, life } = brokenIn(week)!;
      host.disk.isFull = false;
      if (life.isDead) boot(host);
      return play(week.bed, 2 * NOTICE_MS);
    },
  },
  wait: {
    weight: ifBroken(3),
    async take(week) {
      await checkPromise(week, problemsIn(week));
      await play(week.bed, NOTICE_MS);
    },
  },
} satisfies Record<string, Step>;

export type StepName = keyof typeof STEPS;

export const drawStep = (week: Week): StepName =>
  week.pick(Object.entries(STEPS).flatMap(([name, { weight }]) => Array(weight(week)).fill(name)));
