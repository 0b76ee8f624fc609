/** The closed list of the kinds of events, each with its sentence. */

/** Names that a sentence may use, as they were when it happened. */
export interface EventSubject {
  host: string | null;
  task: string | null;
  service: string | null;
  /** the previous host, such as the one that a task moved from */
  from: string | null;
  /** field groups, an exit code or an image */
  detail: string | null;
}

const overwritten = (what: string, { from, host }: EventSubject): string =>
  `an edit of ${what} on ${from} was overwritten by a later one on ${host}`;

/** `when` is for docs/reference/events.md: run `npm run docs` after a change. */
export const EVENT_KINDS = {
  'host.joined': {
    when: 'A host has joined with an invite.',
    words: (it) => `${it.host} joined the mesh`,
  },
  'host.suspect': {
    when: 'Heartbeats of a host are missing, but it is not yet considered failed.',
    words: (it) =>
      `${it.host} may be down. Service names do not resolve to its tasks while other hosts have tasks of those services.`,
  },
  'host.stalled': {
    when: 'The machine answers, but its agent hangs or cannot write.',
    words: (it) =>
      `the agent of ${it.host} hangs or cannot write to its disk. Its tasks are not moved as long as they respond.`,
  },
  'host.agent-down': {
    when: 'The machine answers, but no agent is running there.',
    words: (it) => `the agent of ${it.host} is down. Its tasks are not moved as long as they respond.`,
  },
  'host.failed': {
    when: 'A host cannot be reached. Other hosts replace its tasks, except those whose data is there.',
    words: (it) => `${it.host} failed`,
  },
  'host.back': {
    when: 'A host that was suspect, stalled, down or failed is reachable again.',
    words: (it) => `${it.host} is back`,
  },
  'host.left': {
    when: '`shoal leave` was run on a host.',
    words: (it) => `${it.host} left the mesh`,
  },
  'host.removed': {
    when: '`shoal host rm` has removed a host permanently.',
    words: (it) => `${it.host} was removed from the mesh`,
  },
  'host.changes-dropped': {
    when: 'A removed host had made changes that had not reached the host on which it was removed. They were discarded.',
    words: (it) => `changes by ${it.host} were dropped: the host that removed it had not received them`,
  },
  'invite.made': {
    when: 'A host has created an invite, or a join token for a Docker client.',
    words: (it) => `the invite ${it.detail} was created`,
  },
  'invite.removed': {
    when: '`shoal invite rm` or `shoal host rm` has revoked an invite.',
    words: (it) => `the invite ${it.detail} was removed`,
  },
  'user.added': {
    when: '`shoal user add` has added or changed a user. `cause` has its role and stacks.',
    words: (it) => `the user ${it.detail} was added`,
  },
  'user.updated': {
    when: '`shoal user update` has changed the keys of a user, or when they expire.',
    words: (it) => `the user ${it.detail} was changed`,
  },
  'stack.granted': {
    when: '`shoal stack grant` has granted something to a stack. `cause` says what.',
    words: (it) => `the stack ${it.detail} got a grant`,
  },
  'stack.revoked': {
    when: '`shoal stack revoke` has ended a grant. `cause` says which.',
    words: (it) => `the stack ${it.detail} lost a grant`,
  },
  'user.removed': {
    when: '`shoal user rm` has removed a user.',
    words: (it) => `the user ${it.detail} was removed`,
  },
  'request.refused': {
    when: "A user's request was refused. `detail` is its route. A host records at most ten a minute for each user.",
    words: () => 'a request was refused',
  },
  'host.shutdown': {
    when: 'A host has begun an orderly shutdown. `detail` is `reboot` or `power-off`.',
    words: (it) => `${it.host} is shutting down for a ${it.detail}`,
  },
  'host.drained': {
    when: 'The availability of a host was set to `drain`.',
    words: (it) => `${it.host} is drained: its tasks move to other hosts`,
  },
  'host.paused': {
    when: 'The availability of a host was set to `pause`.',
    words: (it) => `${it.host} is paused: it keeps its tasks and accepts no new ones`,
  },
  'host.labelled': {
    when: 'An operator has changed the labels of a host.',
    words: (it) => `the labels of ${it.host} were changed`,
  },
  'host.demoted': {
    when: '`docker node demote` or `shoal host label` has demoted an operator host. `cause` says how to revoke its rights.',
    words: (it) => `${it.host} was demoted, but keeps the rights of an operator`,
  },
  'host.activated': {
    when: 'The availability of a host was set to `active`.',
    words: (it) => `${it.host} accepts tasks again`,
  },
  'host.overwritten': {
    when: 'Two hosts changed the same setting of a host at the same time, and the earlier change is lost.',
    words: (it) => `an edit of host ${it.host} (${it.detail}) on ${it.from} was overwritten`,
  },
  'mesh.overwritten': {
    when: 'Two hosts changed the same setting of the mesh at the same time, and the earlier change is lost.',
    words: (it) => overwritten(`the mesh's settings (${it.detail})`, it),
  },
  'agent.started': {
    when: 'The agent of a host has started. `detail` is `reboot`, `power-cut`, `killed`, `upgrade` or `restart`.',
    words: (it) => `the agent of ${it.host} has started`,
  },
  'engine.gone': {
    when: 'An agent has lost the connection to its Docker Engine.',
    words: (it) => `the container engine of ${it.host} does not answer`,
  },
  'engine.back': {
    when: 'An agent reaches its Docker Engine again.',
    words: (it) => `the container engine of ${it.host} answers again`,
  },
  'service.deployed': {
    when: 'A new service was created.',
    words: (it) => `service ${it.service} was deployed`,
  },
  'service.updated': {
    when: 'The specification of a service has changed, for example by a deploy, an update or scaling.',
    words: (it) => `service ${it.service} was changed (${it.detail})`,
  },
  'service.scaled': {
    when: 'The load has changed the number of replicas of a service with `autoscale`. `detail` is the new number.',
    words: (it) => `service ${it.service} ${it.detail}`,
  },
  'service.rolled-back': {
    when: 'An operator has started a rollback, or a failed deploy is being undone.',
    words: (it) => `service ${it.service} is rolling back to the previous version`,
  },
  'service.stopped': {
    when: '`shoal stop` has stopped a service, or `shoal stack rm` is stopping it in dependency order.',
    words: (it) => `service ${it.service} was stopped`,
  },
  'service.started': {
    when: '`shoal start`, or a deploy that changes nothing else, has started a stopped service.',
    words: (it) => `service ${it.service} was started`,
  },
  'service.removed': {
    when: 'A service was removed, alone or with its stack.',
    words: (it) => `service ${it.service} was removed`,
  },
  'service.conflict': {
    when: 'Two services with the same name were created at the same time, for example on two sides of a partition.',
    words: (it) =>
      `service ${it.service} has the same name as an older service. Both run until one is removed.`,
  },
  'service.overwritten': {
    when: 'Two hosts changed the same part of a service at the same time, and the earlier change is lost.',
    words: (it) => overwritten(`service ${it.service} (${it.detail})`, it),
  },
  'stack.expiring': {
    when: 'A stack with `--expires` has a day left, or less.',
    words: (it) => `the stack ${it.detail} expires`,
  },
  'stack.expired': {
    when: 'A stack has expired. Its volumes are deleted once its containers have stopped.',
    words: (it) => `the stack ${it.detail} has expired, and is removed`,
  },
  'task.exec': {
    when: 'A user has asked to run a command in a task. The command is not recorded.',
    words: (it) => `a command was run in ${it.task}`,
  },
  'task.forwarded': {
    when: 'Someone has connected through `shoal forward`. `detail` is the port. Their further connections within ten minutes are not recorded.',
    words: (it) => `a connection was forwarded to port ${it.detail} of ${it.task}`,
  },
  'task.copied': {
    when: 'A user has asked to copy files. `detail` is `from` or `to`.',
    words: (it) => `files were copied ${it.detail} ${it.task}`,
  },
  'task.restarted': {
    when: 'A user has asked to restart a task in a new container.',
    words: (it) => `${it.task} was restarted`,
  },
  'task.claimed': {
    when: 'A task was placed on a host, which will start it.',
    words: (it) => `${it.task} was placed on ${it.host}`,
  },
  'task.moved': {
    when: 'A host takes over a task that ran elsewhere, after a failure or a drain, or to rebalance.',
    words: (it) => `${it.task} moves from ${it.from} to ${it.host}`,
  },
  'task.started': {
    when: 'The container of a task has started.',
    words: (it) => `${it.task} started on ${it.host}`,
  },
  'task.emptied': {
    when: 'A task has started without the files of its previous anonymous volume. `detail` is the path, and `cause` shows the volume.',
    words: (it) => `${it.task} starts with an empty ${it.detail} on ${it.host}`,
  },
  'task.recreated': {
    when: 'A task has got a new container, since its stopped one could not start again. `detail` names the stopped one.',
    words: (it) => `${it.task} has a new container on ${it.host}, without the files of ${it.detail}`,
  },
  'task.checked-too-early': {
    when: "A container has ended or closed a port right after shoal tried its health check. On that host, its version now waits for Docker's checks.",
    words: (it) => `the health check of ${it.task} on ${it.host} may have interrupted its start`,
  },
  'task.healthy': {
    when: 'A task has passed its health check, or runs without one.',
    words: (it) => `${it.task} is ready on ${it.host}`,
  },
  'task.unhealthy': {
    when: 'A task has failed its health check, and its container keeps running.',
    words: (it) => `${it.task} is unhealthy on ${it.host}`,
  },
  'task.failed': {
    when: 'A container has exited, was stopped for its health check or could not start, and the task is tried again.',
    words: (it) => `${it.task} failed on ${it.host}`,
  },
  'task.out-of-memory': {
    when: 'The kernel has killed a process that ran out of memory, and its container keeps running. A task has at most one such event a minute.',
    words: (it) => `a process of ${it.task} ran out of memory and was killed on ${it.host}`,
  },
  'task.quarantined': {
    when: 'A task cannot start on a host or keeps failing there, so other hosts may try.',
    words: (it) => `${it.host} gave up on ${it.task}, so that other hosts can try to run it`,
  },
  'task.released': {
    when: 'A host stops a task, for example after scaling down, an update or a move.',
    words: (it) => `${it.task} stops on ${it.host}`,
  },
  'task.killed': {
    when: 'A container has not exited within `stop_grace_period` after its stop signal.',
    words: (it) => `an old container of ${it.task} was killed on ${it.host}`,
  },
  'task.finished': {
    when: 'A task has finished and will not be restarted. `detail` is its exit code.',
    words: (it) => `${it.task} finished on ${it.host} with code ${it.detail}`,
  },
  'job.requested': {
    when: 'An operator has asked for a run of a scheduled job now.',
    words: (it) => `a run of ${it.service} was requested`,
  },
  'job.ended': {
    when: 'A task of a scheduled job has ended. `detail` is `succeeded`, `failed`, `timed-out` or `lost`.',
    words: (it) => `${it.task} ended on ${it.host} (${it.detail})`,
  },
  'job.skipped': {
    when: 'A scheduled time has passed while the previous run was still in progress. `detail` is that time.',
    words: (it) => `${it.service} skips the run scheduled for ${it.detail}`,
  },
  'image.failed': {
    when: 'A pull has failed. `cause` has the reason.',
    words: (it) => `${it.host} cannot pull image ${it.detail}`,
  },
  'rollout.started': {
    when: 'A rolling update has started.',
    words: (it) => `the update of ${it.service} has started`,
  },
  'rollout.paused': {
    when: 'A rolling update has stopped because new tasks failed.',
    words: (it) => `the update of ${it.service} has stopped`,
  },
  'rollout.done': {
    when: 'All tasks of a service run the new version.',
    words: (it) => `the update of ${it.service} is complete`,
  },
  'config.created': {
    when: 'A new config was stored.',
    words: (it) => `config ${it.detail} was created`,
  },
  'config.updated': {
    when: 'A config has changed.',
    words: (it) => `config ${it.detail} was changed`,
  },
  'config.removed': {
    when: 'A config was removed.',
    words: (it) => `config ${it.detail} was removed`,
  },
  'config.overwritten': {
    when: 'Two hosts changed the same config at the same time, and the earlier change is lost.',
    words: (it) => overwritten(`config ${it.detail}`, it),
  },
  'secret.created': {
    when: 'A new secret was stored.',
    words: (it) => `secret ${it.detail} was created`,
  },
  'secret.updated': {
    when: 'A secret has changed.',
    words: (it) => `secret ${it.detail} was changed`,
  },
  'secret.removed': {
    when: 'A secret was removed.',
    words: (it) => `secret ${it.detail} was removed`,
  },
  'secret.overwritten': {
    when: 'Two hosts changed the same secret at the same time, and the earlier change is lost.',
    words: (it) => overwritten(`secret ${it.detail}`, it),
  },
  'volume.moved': {
    when: '`shoal volume move` or `shoal host drain --with-data` has moved a volume.',
    words: (it) => `volume ${it.detail} was moved from ${it.from} to ${it.host}`,
  },
  'volume.standby': {
    when: 'The primary of a volume has chosen a host for a standby copy.',
    words: (it) => `${it.host} will keep a standby copy of volume ${it.detail}`,
  },
  'volume.taken-over': {
    when: '`shoal failover` or the setting `failover` has failed a volume over to a standby copy. `cause` says which writes are lost.',
    words: (it) =>
      `volume ${it.detail} fails over${it.from ? ` from ${it.from}` : ''} to the standby copy on ${it.host}`,
  },
  'volume.reverted': {
    when: '`shoal failover --undo` or `shoal volume revert` has put a set-aside volume back in use. `cause` shows that volume.',
    words: (it) => `volume ${it.detail} reverts to the data that ${it.host} had set aside`,
  },
  'backup.deleted': {
    when: 'A scheduled backup has deleted older ones according to `keep`. `cause` lists them.',
    words: (it) => `old backups of ${it.detail} were deleted`,
  },
  'volume.frozen': {
    when: 'A host has lost contact with the other hosts, and has paused a task that uses volumes with `failover: fenced`.',
    words: (it) => `${it.host} has fenced ${it.detail}, and pauses the task that uses it`,
  },
  'volume.thawed': {
    when: 'A task that was paused by fencing resumes, since its host is in contact with the others again, or an operator has chosen that host.',
    words: (it) => `the task that uses ${it.detail} resumes on ${it.host}`,
  },
  'volume.set-aside': {
    when: 'A host has kept data that tasks no longer use, for example after a failover. `cause` shows the volume that has it.',
    words: (it) => `${it.host} has set its old data of volume ${it.detail} aside`,
  },
  'network.created': {
    when: '`docker network create` or a restore has created a network.',
    words: (it) => `network ${it.detail} was created`,
  },
  'network.removed': {
    when: '`docker network rm` has removed a network.',
    words: (it) => `network ${it.detail} was removed`,
  },
  'encryption.on': {
    when: '`shoal network encrypt on`, `shoal init` or a restore has turned encryption on, or an upgraded mesh has done so by itself. The hosts then switch to it.',
    words: () => 'encryption between hosts was turned on',
  },
  'encryption.off': {
    when: '`shoal network encrypt off` or a restore has turned encryption off.',
    words: () => 'encryption between hosts was turned off',
  },
  'network.conflict': {
    when: 'Two hosts created the same network at the same time, with different settings.',
    words: (it) =>
      `network ${it.detail} keeps its settings from ${it.host}, and those from ${it.from} are ignored`,
  },
} satisfies Record<string, { when: string; words: (it: EventSubject) => string }>;

export type EventKind = keyof typeof EVENT_KINDS;
