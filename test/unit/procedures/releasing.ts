/** A stack whose migration changes its data, and a client that releases it as the command line does. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { sendAfterBackup } from '../../../cli/base/words/backup-first.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { User } from '../../../protocol/base/contract/rights.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { withImage } from '../../../protocol/model/services/image.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import { after } from '../../../sim/world/world.ts';
import { type Asked, ask, type Order } from './ask.ts';
import { crm, from, newMesh } from './crm.ts';
import { endContainer, folderOf, runningOn } from './fakes/engine.ts';
import { outside } from './fakes/life.ts';
import { type Machine, play } from './mesh.ts';

export const DEPLOYER: User = {
  name: 'ci',
  role: 'deploy',
  stacks: ['crm'],
  domains: [],
  access: null,
  mounts: [],
};

const secret = (name: string, text: string) => ({ kind: 'secret', name, content: btoa(text) });
const SECRETS = [secret('crm_password', 'its own'), secret('crm_keys', from.credentials)];
export const OWN = { to: 's3:s3.test/own', password: 'crm_password', credentials: 'crm_keys' };
export const NEVER = '0 0 29 2 *';

/** `own`: the settings of the stack's own backup. */
export function deployOf(release: string, own?: object, more: ServiceSpec[] = []): Order {
  const Labels = own && { [BACKUP_LABEL]: JSON.stringify([{ ...OWN, schedule: NEVER, ...own }]) };
  const services = [...crm(release), ...more]
    .map((spec) => (spec.Name === 'crm_db' ? spec : withImage(spec, `app:${release}`)))
    .map((spec) => ({ ...spec, Labels: { ...spec.Labels, ...Labels } }));
  return { route: 'POST /deploy', body: { stack: 'crm', services, files: own ? SECRETS : [] } };
}

export const updateOf = (service: string, body: object): Order => ({
  route: 'POST /services/:service/update',
  params: { service },
  body,
});

export interface Sent {
  end: ReturnType<Asked['end']>;
  /** the failure, or the notes */
  said: string;
  backups: number;
}

/** Returns at once. The result fills in as virtual time passes. */
export function send(machine: Machine, order: Order): Sent {
  const sent: Sent = { end: null, said: '', backups: 0 };
  let plannedAt: number | undefined;
  const answerTo = (one: Order) =>
    new Promise<Asked>((resolve, reject) => {
      const asked = ask(machine, one);
      const look = (): void => {
        if (asked.end() === null) after(machine.host.world, 20, look);
        else if (asked.end() === 'done') resolve(asked);
        else reject(asked);
      };
      look();
    });
  const release = () =>
    answerTo({ ...order, query: { ...order.query, ...(plannedAt && { plannedAt: String(plannedAt) }) } });
  async function backUp(): Promise<void> {
    sent.backups++;
    const params = { name: 'crm' };
    const answer = await answerTo({ route: 'POST /backups/:name/before-release', params, user: order.user });
    plannedAt ??= answer.plannedAt;
  }
  function noteEnd({ end, said, data }: Asked): void {
    const notes = [(data ?? []) as DeployResult[]].flat().flatMap((result) => result.notes ?? []);
    Object.assign(sent, { end: end(), said: [...said, ...notes].join('\n') });
  }
  void sendAfterBackup(release, backUp).then(noteEnd, noteEnd);
  return sent;
}

/**
 * The database appends a word to its file twice a second, and each migration appends `migrated-RELEASE`. The
 * release `bad` fails.
 */
export async function releasingMesh(hosts: number, seed = 1) {
  const mesh = await newMesh(hosts, { seed });
  const { bed } = mesh;
  const { world } = bed.mesh;
  /** the words in the order of their writes, each with its Unix time */
  const written: { word: string; at: number }[] = [];
  const databases = () =>
    [...bed.machines.values()].flatMap((machine) =>
      runningOn(machine.docker).flatMap((one) => (one.volumes.includes('crm_db') ? { machine, one } : [])),
    );
  function write(word: string): void {
    const [db] = databases();
    if (!db || db.one.held) return;
    outside(() => appendFileSync(join(folderOf(db.machine.docker, 'crm_db'), 'a'), `${word} `));
    written.push({ word, at: TRUE_WALL_MS + world.now });
  }
  function keepWriting(): void {
    write(`order-${written.length}`);
    after(world, 500, keepWriting);
  }
  keepWriting();
  bed.onStart = (_, container) => {
    const [name, release] = (container.labels['run'] ?? '').split(' ');
    if (name !== 'crm_migrate') return;
    write(`migrated-${release}`);
    endContainer(container);
    if (release?.startsWith('bad')) container.seen.exitCode = 1;
  };
  async function release(order: Order, host = 'h1'): Promise<Sent> {
    const sent = send(bed.machines.get(host)!, order);
    await play(bed, 300_000, () => sent.end);
    await play(bed, 12_000);
    return sent;
  }
  return { ...mesh, written, release, now: () => TRUE_WALL_MS + world.now };
}
export type ReleasingMesh = Awaited<ReturnType<typeof releasingMesh>>;

/** Reads the time of a printed restore command. */
export function restoreTimeIn(text: string): number | undefined {
  const [, time] = /`shoal restore crm --at (\S+Z) --overwrite`/.exec(text) ?? [];
  return time === undefined ? undefined : Date.parse(time);
}
