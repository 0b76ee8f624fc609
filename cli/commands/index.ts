/** All commands, in the order in which the help and the manual list them. */
import { aliasTarget, type CommandEntry, sameAs } from './command.ts';

export const COMMANDS = {
  init: {
    heading: 'Hosts:',
    summary: 'create a new mesh with this host as its first member',
    isOfOneHost: true,
    load: () => import('./init.ts'),
  },
  join: {
    summary: 'join this host to a mesh, using an invite',
    isOfOneHost: true,
    load: () => import('./join.ts'),
  },
  invite: {
    summary: 'create an invite for another host, or list or remove invites',
    load: () => import('./invite.ts'),
  },
  user: {
    summary: 'give people and CI jobs limited access with their ssh keys',
    shown: 'name',
    load: () => import('./user.ts'),
  },
  leave: { summary: 'remove this host from its mesh', isOfOneHost: true, load: () => import('./leave.ts') },
  hosts: { summary: sameAs('shoal host ls'), load: () => import('./hosts.ts') },
  host: {
    summary: 'list, add, upgrade, drain, label or remove hosts',
    shown: 'kind',
    load: () => import('./host.ts'),
  },
  network: {
    summary: 'list the networks, or encrypt their traffic',
    shown: 'kind',
    load: () => import('./network.ts'),
  },
  context: {
    summary: 'list the meshes that this machine knows, or switch between them',
    shown: 'name',
    isHere: true,
    load: () => import('./context.ts'),
  },
  deploy: {
    heading: 'Services:',
    summary: 'deploy a stack from Compose files',
    shown: 'everyday',
    load: () => import('./deploy.ts'),
  },
  compose: {
    summary: 'run the commands of Docker Compose on the mesh',
    shown: 'everyday',
    load: () => import('./compose.ts'),
  },
  stacks: { summary: sameAs('shoal stack ls'), load: () => import('./stacks.ts') },
  stack: {
    summary: 'list or remove stacks, or print their Compose files',
    shown: 'kind',
    load: () => import('./stack.ts'),
  },
  service: { summary: 'list or remove services', shown: 'kind', load: () => import('./service.ts') },
  services: { summary: sameAs('shoal service ls'), load: () => import('./services.ts') },
  ps: {
    summary: 'list the tasks and the hosts they run on',
    shown: 'everyday',
    load: () => import('./ps.ts'),
  },
  top: {
    summary: 'show the CPU and memory use of hosts and tasks',
    shown: 'everyday',
    whenUnheard: 0,
    load: () => import('./top.ts'),
  },
  inspect: {
    summary: 'show all details of a stack, service, host or task',
    shown: 'everyday',
    load: () => import('./inspect.ts'),
  },
  scale: {
    summary: 'change the number of replicas of a service',
    shown: 'everyday',
    load: () => import('./scale.ts'),
  },
  update: {
    summary: 'change the image, environment or replicas of a service',
    shown: 'everyday',
    load: () => import('./update.ts'),
  },
  restart: {
    summary: 'restart tasks in new containers',
    shown: 'everyday',
    load: () => import('./restart.ts'),
  },
  stop: {
    summary: 'stop a stack or service without removing it',
    shown: 'everyday',
    load: () => import('./stop.ts'),
  },
  start: { summary: 'start a stopped stack or service', shown: 'everyday', load: () => import('./start.ts') },
  rollback: {
    summary: 'undo the last deploy of a stack or the last change to a service',
    shown: 'everyday',
    load: () => import('./rollback.ts'),
  },
  history: {
    summary: 'list the deploys of a stack, or the versions of a service',
    shown: 'everyday',
    load: () => import('./history.ts'),
  },
  rm: { summary: sameAs('shoal service rm'), load: () => import('./rm.ts') },
  job: { summary: 'list the scheduled jobs, or run one now', shown: 'kind', load: () => import('./job.ts') },
  expose: { summary: sameAs('shoal domain add'), load: () => import('./expose.ts') },
  unexpose: { summary: sameAs('shoal domain rm'), load: () => import('./unexpose.ts') },
  access: {
    summary: 'list, set or remove the rules for who may visit a domain',
    shown: 'kind',
    load: () => import('./access.ts'),
  },
  domain: {
    summary: 'list, add or remove the domains of services, with HTTPS',
    shown: 'kind',
    load: () => import('./domain.ts'),
  },
  domains: {
    summary: sameAs('shoal domain'),

    load: () => import('./domains.ts'),
  },
  volume: {
    summary: 'list, move, back up or delete volumes',
    shown: 'kind',
    load: () => import('./volume.ts'),
  },
  recover: {
    summary: 'bring a stack back after the loss of the host with its data',
    shown: 'name',
    load: () => import('./recover.ts'),
  },
  failover: {
    summary: 'start a stack on its standby copies, or keep or undo that',
    load: () => import('./failover.ts'),
  },
  backups: {
    summary: 'set up backups, list them, or run one now',
    shown: 'name',
    load: () => import('./backups.ts'),
  },
  backup: {
    summary: "save the mesh's configuration to a file",
    whenUnheard: 141,
    load: () => import('./backup.ts'),
  },
  restore: {
    summary: 'restore a stack or the whole mesh from a backup',
    shown: 'name',
    load: () => import('./restore.ts'),
  },
  clone: { summary: 'start an isolated copy of a stack with its data', load: () => import('./clone.ts') },
  drill: { summary: 'test that a stack can be recovered from its backups', load: () => import('./drill.ts') },
  image: {
    summary: 'list or prune images, or show automatic updates',
    shown: 'kind',
    load: () => import('./image.ts'),
  },
  config: {
    summary: 'manage the configuration files that services read',
    shown: 'kind',
    load: () => import('./config.ts'),
  },
  secret: {
    summary: 'manage the passwords and keys that services use',
    shown: 'kind',
    load: () => import('./secret.ts'),
  },
  login: {
    summary: 'let all hosts pull from a private registry',
    shown: 'name',
    load: () => import('./login.ts'),
  },
  logout: { summary: 'log all hosts out of a registry', load: () => import('./logout.ts') },
  console: {
    heading: 'Monitoring and debugging:',
    summary: 'view and manage the mesh in a browser',
    shown: 'everyday',
    load: () => import('./console.ts'),
  },
  status: {
    summary: 'show whether everything is healthy, and what is at risk',
    shown: 'everyday',
    load: () => import('./status.ts'),
  },
  alerts: { summary: 'list or mute the current problems', shown: 'name', load: () => import('./alerts.ts') },
  notify: { summary: 'choose where alerts are sent', shown: 'name', load: () => import('./notify.ts') },
  logs: {
    summary: 'show the logs of tasks',
    shown: 'everyday',
    whenUnheard: 0,
    load: () => import('./logs.ts'),
  },
  exec: {
    summary: 'run a command in a running task, on any host',
    shown: 'everyday',
    whenUnheard: 141,
    load: () => import('./exec.ts'),
  },
  run: {
    summary: 'run a one-off command with the image and settings of a service',
    shown: 'everyday',
    whenUnheard: 141,
    load: () => import('./run.ts'),
  },
  cp: {
    summary: 'copy files between this machine and a task',
    shown: 'name',
    whenUnheard: 141,
    load: () => import('./cp.ts'),
  },
  forward: {
    summary: 'open a port of a private service on this machine',
    load: () => import('./forward.ts'),
  },
  events: {
    summary: 'show what happened in the mesh, and why',
    shown: 'everyday',
    whenUnheard: 0,
    load: () => import('./events.ts'),
  },
  why: {
    summary: "explain why tasks run where they do, or why they don't run",
    shown: 'name',
    load: () => import('./why.ts'),
  },
  whatif: {
    summary: 'show what would happen if hosts failed or were drained',
    load: () => import('./whatif.ts'),
  },
  dns: { summary: "look up a name in the mesh's DNS", load: () => import('./dns.ts') },
  doctor: {
    summary: 'check the network, ports and domains',
    shown: 'name',
    load: () => import('./doctor.ts'),
  },
  agent: {
    heading: 'This host and this program:',
    summary: 'run the agent of this host',
    isHere: true,
    load: () => import('./agent.ts'),
  },
  uninstall: {
    summary: 'remove shoal from this host',
    isHere: true,
    load: () => import('./uninstall.ts'),
  },
  version: {
    summary: 'print the versions of this program and of the agent',
    load: () => import('./version.ts'),
  },
  completion: {
    summary: 'print completions for bash, zsh or fish',
    load: () => import('./completion.ts'),
  },
  __connect: {
    summary: '',
    isHidden: true,
    isHere: true,
    whenUnheard: 0,
    load: () => import('./connect.ts'),
  },
  __shutdown: { summary: '', isHidden: true, isHere: true, load: () => import('./shutdown.ts') },
  __complete: { summary: '', isHidden: true, load: () => import('./complete.ts') },
} satisfies Record<string, CommandEntry>;

/** The commands that the help and the manual list: all except hidden ones and aliases. */
export const LISTED_COMMANDS = Object.entries<CommandEntry>(COMMANDS).filter(
  ([, { isHidden, summary }]) => !isHidden && aliasTarget(summary) === undefined,
);
