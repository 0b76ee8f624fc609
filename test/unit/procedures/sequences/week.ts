/** A mesh with one stack, and what its operator has done and read so far. */

import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { withoutRedundantFixes } from '../../../../protocol/base/formats/problem-groups.ts';
import { standbyLabels } from '../../../../protocol/base/formats/standby.ts';
import { volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { stateOf } from '../../../../sim/mesh/mesh.ts';
import { ask, type Order } from '../ask.ts';
import { type Bed, type Machine, play } from '../mesh.ts';
import { DB, shopSpec, UPLOADS } from '../shop.ts';
import type { Oracle } from './oracle.ts';
import type { Span } from './reading.ts';

export const RELEASES = ['app:1', 'app:2'];
export const PROTECTIONS = ['none', 'manual', 'auto', 'fenced'] as const;
export type Protection = (typeof PROTECTIONS)[number];

export interface Week {
  bed: Bed;
  oracle: Oracle;
  pick<T>(choices: readonly T[]): T;
  protection: Protection;
  volumes: string[];
  /** only the operator's own backups succeed, so none follows a restore */
  hasBadRepository: boolean;
  removed: Set<string>;
  /** the ISO times at which the operator's backups had ended */
  backups: string[];
  announced: Span[];
  /** the commands that shoal advises now */
  advice: string[];
  diary: string[];
  /** each begins with the number of its law */
  faults: string[];
}

export const machinesOf = ({ bed, removed }: Week): Machine[] =>
  [...bed.machines.values()].filter(({ host }) => !removed.has(host.name));
export const isWell = ({ life, host }: Machine): boolean => !life.isDead && !host.disk.isFull;
const askerOf = (week: Week): Machine => machinesOf(week).find(isWell)!;
export const stateIn = (week: Week) => stateOf(askerOf(week).host);
export const specIn = (week: Week): ServiceSpec => [...stateIn(week).services.values()][0]!.spec;
export const problemsIn = (week: Week): string =>
  JSON.stringify(withoutRedundantFixes(overallStatus(stateIn(week)).troubles));
export const primaryOf = (week: Week, volume = DB): Machine | undefined =>
  machinesOf(week).find(({ host }) => host.id === volumeHome(stateIn(week), volume));

export function stackOf(image: string, protection: Protection, volumes = [DB, UPLOADS]) {
  const isFenced = protection === 'fenced';
  const settings = {
    copies: 1,
    everyMs: 10_000,
    afterMs: 40_000,
    isAuto: isFenced || protection === 'auto',
    isFenced,
  };
  const spec = shopSpec(
    {
      [BACKUP_LABEL]: JSON.stringify([
        { to: 's3:s3.test/b', schedule: '0 0 29 2 *', password: 'key', credentials: 'login' },
      ]),
      ...(protection !== 'none' && standbyLabels(Object.fromEntries(volumes.map((one) => [one, settings])))),
    },
    volumes,
  );
  spec.TaskTemplate.ContainerSpec.Image = image;
  const secrets = { key: 'secret', login: 'AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b' };
  const files = Object.entries(secrets).map(([name, text]) => ({
    kind: 'secret',
    name,
    content: btoa(text),
  }));
  return { stack: 'shop', services: [spec], files };
}

/** Gives an order, which may be refused. `text` has all words of the answer. */
export async function attempt<T>(week: Week, order: Order) {
  const asked = ask(askerOf(week), order);
  if (!(await play(week.bed, 180_000, asked.end))) week.faults.push(`4: ${order.route} gets no answer`);
  return {
    isDone: asked.end() === 'done',
    data: asked.data as T | undefined,
    text: JSON.stringify([asked.said, asked.data]),
  };
}
