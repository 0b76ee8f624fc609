/** The routes of `docker service logs`: the output of tasks on all hosts, in order of time. */
import type { LogLine } from '../../../../protocol/base/contract/api.ts';
import { slotOf } from '../../../../protocol/base/slot.ts';
import { taskId } from '../../../../protocol/base/task-id.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import type { SwarmTask } from '../../../../protocol/views/swarm/tasks.ts';
import { followServiceLog, readServiceLog } from '../../../features/gather/follow-logs.ts';
import type { LogQuery } from '../../../features/gather/log-reader.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forReaders } from '../handler.ts';
import { queryFlag, queryTimeMs } from '../input.ts';
import { dockerStreamFrame, openDockerStream, outputContentType } from '../streams.ts';
import { requireSwarmMember } from './core.ts';
import { namedService } from './services.ts';
import { namedTask } from './tasks.ts';

async function stream(request: DockerRequest, service: Service, task?: SwarmTask): Promise<void> {
  if (!queryFlag(request, 'stdout') && !queryFlag(request, 'stderr'))
    throw new DockerError(400, 'Bad parameters: you must choose at least one stream');
  const member = requireSwarmMember(request);
  const query = logQueryOf(request, task);
  const hasTerminal = service.spec.TaskTemplate.ContainerSpec['TTY'] === true;
  const out = openDockerStream(request, outputContentType(request, hasTerminal));
  const write = async (line: LogLine): Promise<void> => {
    const kind = line.stream === 'stdout' ? 'stdout' : 'stderr';
    const text = textOf(request, service, line);
    if (queryFlag(request, kind)) await out.write(hasTerminal ? text : dockerStreamFrame(kind, text));
  };
  if (query.follow) await followServiceLog(member, service.id, query, request.gone, write);
  else for await (const line of readServiceLog(member, service.id, query, request.gone)) await write(line);
  out.end();
}

function logQueryOf(request: DockerRequest, task: SwarmTask | undefined): LogQuery {
  const tail = request.query.get('tail') || 'all';
  if (!/^(all|-?\d{1,9})$/.test(tail))
    throw new DockerError(400, 'tail value must be a positive integer or "all"');
  const sinceMs = queryTimeMs(request, 'since');
  return {
    slot: null,
    hostId: task?.NodeID ?? null,
    taskId: task?.ID,
    withIds: true,
    follow: queryFlag(request, 'follow'),
    untilEnd: false,
    previous: false,
    tail: Number(tail) >= 0 ? Number(tail) : undefined,
    sinceMs: sinceMs && Math.max(0, Math.floor(sinceMs)),
    silent: new Set(),
  };
}

/**
 * Formats a log line. The docker command stops at a line without a task, so a notice about a silent host gets
 * slot 0, which no service has.
 */
function textOf(request: DockerRequest, { id }: Service, given: LogLine): string {
  const { ids, at, line, stream, isPartial } = given;
  const task = ids?.task ?? taskId(slotOf(id, 0));
  const details = `com.docker.swarm.node.id=${ids?.host},com.docker.swarm.service.id=${id},com.docker.swarm.task.id=${task}`;
  const parts = [
    ...(queryFlag(request, 'timestamps') ? [at ?? new Date().toISOString()] : []),
    ...(queryFlag(request, 'details') ? [details] : []),
    stream === 'shoal' ? `shoal: ${line}` : line,
  ];
  return `${parts.join(' ')}${isPartial ? '' : '\n'}`;
}

export const SERVICE_LOG_ROUTES: DockerRoutes = {
  'GET /services/:id/logs': forReaders((request) => stream(request, namedService(request))),
  'GET /tasks/:id/logs': forReaders((request) => {
    const { task } = namedTask(request);
    return stream(request, namedService(request, task.ServiceID), task);
  }),
};
