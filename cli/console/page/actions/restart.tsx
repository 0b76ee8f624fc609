/** Restarts the tasks of a service, or runs a job again. */

import { isRestartable, unhealthyFirst } from '../../../base/words/restarting.ts';
import { byName, Confirm, Notice } from '../parts/index.ts';
import { updateService } from './backup-first.tsx';
import { type ActionProps, Effects, isDisruptive, useChange } from './change.tsx';
import { releaseEffects, restartEffects } from './effects.ts';
import { restartTasks, runRelease } from './outcomes.ts';

/** `task`: the name of the only task to restart. */
export function Restart({ service, task, onClose }: ActionProps & { task?: string | undefined }) {
  const change = useChange(service);
  const target = task ?? service.name;
  const tasks = change.subject.tasks
    .filter((one) => isRestartable(one) && (!task || one.name === task))
    .sort((a, b) => unhealthyFirst(a, b) || byName(a, b));
  const effects =
    change.update && tasks.length > 0
      ? restartEffects(change.subject, change.update, tasks.length)
      : undefined;
  return (
    <Confirm
      title={`Restart ${target}`}
      verb="Restart"
      command={['shoal', 'restart', target]}
      run={() => restartTasks(`Restart ${target}`, tasks)}
      onClose={onClose}
      isReady={effects !== undefined}
      isDanger={isDisruptive(effects)}
    >
      {tasks.length === 0 ? (
        <Notice tone="warn">No task of {target} is running, so there is nothing to restart.</Notice>
      ) : (
        <p>
          {tasks.length === 1 ? 'The task gets' : `Each of the ${tasks.length} tasks gets`} a new container of
          the same version, on the same host.
        </p>
      )}
      <Effects change={{ ...change, readAgain: null }} effects={effects} />
    </Confirm>
  );
}

export function RunAgain({ service, onClose }: ActionProps) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const effects = change.update && releaseEffects(change.subject, change.update);
  const run = () => runRelease(id, `Run ${name} again`, () => updateService(id, { force: true, version }));
  return (
    <Confirm
      title={`Run ${name} again`}
      verb="Run again"
      command={['shoal', 'update', '--force', name]}
      run={run}
      onClose={onClose}
      isReady={effects !== undefined}
      isDanger={isDisruptive(effects)}
    >
      <Effects change={change} effects={effects} />
    </Confirm>
  );
}
