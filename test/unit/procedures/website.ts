/** A gateway, an app with uploads, and a database that keeps the password with which it was created. */
import { type FrontPageWatch, probeFrontPagesIfDue } from '../../../agent/features/checks/page-watch.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { frontPageProbePlanner, recordedProbeResults } from '../../../protocol/views/queries/probed.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { from, newMesh, service } from './crm.ts';
import { runningOn } from './fakes/engine.ts';
import { enter } from './fakes/life.ts';
import { play } from './mesh.ts';

function specs(hasStandby: boolean, mode: string): ServiceSpec[] {
  const standby = hasStandby ? standbyLabels({ crm_db: { copies: 1, everyMs: 5_000 } }) : {};
  const db = service('crm_db', 'v1', ['crm_db'], {}, standby);
  const app = service('crm_app', 'v1', ['crm_uploads'], {}, { [DEPENDS_ON_LABEL]: 'crm_db:service_started' });
  const gateway = service('crm_gateway', 'v1', [], {}, { 'shoal.host': 'http://crm.test' });
  for (const { TaskTemplate } of [db, app])
    TaskTemplate.ContainerSpec['Secrets'] = [{ SecretName: 'pw', File: { Name: 'pw' } }];
  for (const { Name, TaskTemplate } of [db, app, gateway]) TaskTemplate.ContainerSpec.Image = `${Name}:1`;
  app.TaskTemplate.ContainerSpec.Env = [`MODE=${mode}`];
  return [db, app, gateway];
}

/** The backup has the password `old`, and the services have `new`. */
export async function website(hasStandby = false) {
  const mesh = await newMesh(3, { range: parseAddressRange('10.208.0.0/21')! });
  const { bed } = mesh;
  const live = () => [...bed.machines.values()].filter(({ life }) => !life.isDead);
  const set = (text: string) =>
    mesh.order('POST /files', { kind: 'secret', name: 'pw', content: btoa(text), stack: null });
  const release = (mode: string) => mesh.deploy('crm', specs(hasStandby, mode));
  function password(): string {
    const [use] = fileUses(serviceNamed(mesh.state(), 'crm_app')!.spec);
    return Buffer.from(readFileContent(mesh.state(), use!.id)!.bytes).toString();
  }
  const watches = new Map<string, FrontPageWatch>();
  /** Lets the hosts probe their containers for some seconds, as agents do. */
  async function probe(seconds: number, statusOf: () => number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      for (const { host, docker, life } of live())
        for (const { seen } of runningOn(docker)) {
          const state = stateOf(host);
          const watch = watches.get(seen.name) ?? { ...recordedProbeResults(state, seen), dueAt: 0 };
          watches.set(seen.name, watch);
          const judge = async () => ({ status: statusOf(), to: undefined, flaw: undefined });
          await probeFrontPagesIfDue(watch, frontPageProbePlanner(state)(seen), state.now, judge);
          seen.probed = watch.probed;
          enter(life, () => docker.report?.(seen.name));
        }
      await play(bed, 1_000);
    }
  }
  await mesh.order('POST /backups', { repository: from });
  await set('old');
  await release('a');
  await mesh.backUp('crm');
  await set('new');
  await release('a');
  return { mesh, bed, live, release, password, probe };
}
