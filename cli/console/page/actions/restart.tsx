/** Restarts the tasks of a service, or runs a job again. */

import { isRestartable, unhealthyFirst } from '../../../base/words/restarting.ts';
import { mesh } from '../connection/index.ts';
import { byName, ConfirmPlanned } from '../parts/index.ts';
import { updateService } from './backup-first.tsx';
import { type ActionProps, ConfirmChange, useChange } from './change.tsx';
import { restartTasks, runRelease } from './outcomes.ts';

/** `task`: the name of the only task to restart. */
export function Restart({ service, task, onClose }: ActionProps & { task?: string | undefined }) {
  const target = task ?? service.name;
  const tasks = (mesh.value?.tasks ?? [])
    .filter((one) => one.serviceId === service.id && isRestartable(one) && (!task || one.name === task))
    .sort((a, b) => unhealthyFirst(a, b) || byName(a, b));
  return (
    <ConfirmPlanned
      route="POST /tasks/:task/restart/plan"
      input={{ params: { task: target } }}
      title={`Restart ${target}`}
      verb="Restart"
      command={['shoal', 'restart', target]}
      run={() => restartTasks(`Restart ${target}`, tasks)}
      onClose={onClose}
    >
      {tasks.length > 1 && <p>Keep this tab open until the last task has restarted.</p>}
    </ConfirmPlanned>
  );
}

export function RunAgain({ service, onClose }: ActionProps) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const body = { force: true, version };
  return (
    <ConfirmChange
      change={change}
      route="POST /services/:service/update/plan"
      body={body}
      title={`Run ${name} again`}
      verb="Run again"
      command={['shoal', 'update', '--force', name]}
      run={(query) => runRelease(id, `Run ${name} again`, () => updateService(id, body, query))}
      onClose={onClose}
    />
  );
}
