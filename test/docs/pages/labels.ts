/** The page of `x-shoal` and labels. A test fails if the code names a label `shoal.*` that these tables lack. */
import { SERVICE_SETTINGS } from '../../../cli/compose/keys/own.ts';
import { type Blocks, code, fenced, table } from '../markdown.ts';

type Labels = Record<string, string>;

const OF_SERVICES: Labels = {
  'shoal.host':
    'Domains that the proxies serve for this service, with HTTPS. Write it under `deploy.labels`, where a change replaces no ' +
    'container, or under `labels`. [Domains and HTTPS](../guides/domains-and-https.md#options) has its forms.',
};

const OF_HOSTS: Labels = {
  'shoal.ingress': '`false`: this host runs no proxy for domains.',
  zone: 'DNS prefers tasks on hosts with the same `zone` as the client, after those on its own host.',
  role: '`manager` or `worker`, for constraints on `node.role`. Every host has a role until some host has it as this label.',
};

/** Labels under `Labels` of a ServiceSpec. */
const IN_SERVICE: Labels = {
  'shoal.default-port': '`expose`: the port of domains that name none',
  'shoal.allow-other-writers':
    '`x-shoal: {allow_other_writers: true}`: tasks wait for no other writer of their volumes',
  'shoal.selinux':
    '`:z` and `:Z`: the sources of bind mounts that get an SELinux label, as in `{"/srv/db":"Z"}`',
  'shoal.metrics': '`x-shoal: {metrics: true}`: the tasks may read the metrics of all agents',
  'shoal.rebalance': '`x-shoal: {rebalance: ...}`: `true` or `false`',
  'shoal.depends-on': '`depends_on`: `SERVICE:CONDITION[:restart][:optional]`, separated by commas',
  'shoal.pull-policy': '`pull_policy`: `always`, `missing` or `never`',
  'shoal.external': '`external` volumes of the service, separated by commas: all replicas use the same ones',
  'shoal.chosen-ports':
    "the numbers that the mesh has chosen for ports of Docker's clients, separated by commas",
  'shoal.attachable':
    '`attachable`: those of its networks that plain containers may join, separated by commas',
  'shoal.exposed': 'the routes of `shoal expose`; a deploy keeps them',
  'shoal.run': 'marks the one-off service of `shoal run`, and names the original service',
};

/** Labels under `TaskTemplate.ContainerSpec.Labels`. */
const IN_CONTAINER: Labels = {
  'shoal.engine-socket': '`x-shoal: {engine-socket: ...}`: `true` or `false`',
  'shoal.socket': '`x-shoal: {socket: ...}`: `read-only`',
  'shoal.privileged': '`privileged`: `true` or `false`',
  'shoal.network': '`network_mode`: `host`, `bridge` or `none`',
  'shoal.pid': '`pid`: `host`',
  'shoal.ipc': '`ipc`: `host`, `private`, `shareable` or `none`',
  'shoal.shm-size': '`shm_size`, in bytes',
  'shoal.joins': '`volumes_from` and `service:NAME`, such as `network=shop_vpn volumes=shop_app:ro`',
  'shoal.port-addresses': '`ports` with an address, such as `127.0.0.1:8080:80/tcp`, separated by commas',
  'shoal.create': 'all other options, as JSON of Docker\'s create call: `{"HostConfig":{"CpuShares":512}}`',
  'shoal.built': '`build`: the id of the image, which hosts get from each other',
  'shoal.mesh-socket': "written by each deploy: the mount of `docker.sock` leads to the mesh's Docker API",
};

const IN_OTHERS: Labels = {
  'shoal.same-host': 'label of a volume, for `x-shoal: {same_host: true}`',
  'shoal.shared': 'label of a volume, for `x-shoal: {shared: true}`',
  'shoal.internal': 'driver option of a network attachment, for `internal: true`',
  'shoal.role': 'label of a host, for `docker node demote` and `promote`',
  'shoal.name': 'label of a host, for the name that a Docker client has given to the node',
  'shoal.needs':
    'in a constraint: keeps a service away from hosts whose version of shoal lacks one of its options',
};

const ON_CONTAINERS: Labels = {
  'shoal.service': 'name of the service',
  'shoal.service.id': 'id of the service',
  'shoal.task': 'name of the task without its stack, such as `web.2`; also the variable `SHOAL_TASK`',
  'shoal.node': 'name of the host; also the variable `SHOAL_HOST`',
  'shoal.host': 'id of the host',
  'shoal.mesh': 'id of the mesh; an agent touches only containers of its own mesh and host',
  'shoal.claim': 'the slot and the version of the service that the container runs',
  'shoal.container': 'the name that the container was created with',
  'shoal.borrows-data': '`true` if `volumes_from` gives it a volume without a name that outlives updates',
  'shoal.unnamed': 'the paths of its volumes without a name, as JSON: `true` for those that outlive updates',
  'shoal.joined': 'the containers whose network, processes or volumes this one shares, if any',
};

const ON_OTHERS: Labels = {
  'shoal.proxy': 'the container of the proxy for domains',
  'shoal.network': "the host's bridge network for tasks; the value is its subnet",
  'shoal.image': 'an image that `shoal deploy` has built',
  'shoal.demo': 'the image of `npm start`',
};

const rows = (head: string, meaning: string, labels: Labels): string =>
  table(
    [head, meaning],
    Object.entries(labels).map(([name, about]) => [code(name), about]),
  );

const EXAMPLE = `services:
  web:
    image: nginx:1.29
    x-shoal:
      rebalance: false
    deploy:
      replicas: 2
      labels:
        shoal.host: example.com, www.example.com -> example.com`;

export const labels = (): Blocks => [
  '# x-shoal and labels',
  'Settings that the Compose specification has no key for are written under `x-shoal` or as labels. ' +
    'Docker Compose ignores them, so one file serves both.',
  fenced('yaml', EXAMPLE),
  '## x-shoal of a service',
  'Each setting but `socket` is `true` or `false`. `shoal deploy` prints a note about an unknown one.',
  table(
    ['setting', 'meaning'],
    Object.entries(SERVICE_SETTINGS).map(([name, { about }]) => [code(name), about]),
  ),
  '## x-shoal of a volume',
  rows('setting', 'meaning', {
    same_host:
      '`true`: all replicas use this one volume, and so run on its host. By default each replica has its own.',
    shared:
      '`true`: tasks on several hosts may write this volume at once. For volumes on a file server (NFS, CIFS) or of a plugin.',
  }),
  '## Labels of services',
  rows('label', 'meaning', OF_SERVICES),
  '## Labels of hosts',
  "Set them with [`shoal host label`](cli.md#shoal-host-label) or the agent's [`--label`](agent.md#flags-and-variables). " +
    'Constraints can name any label, as `node.labels.NAME`.',
  rows('label', 'meaning', OF_HOSTS),
  '## Labels that stand for compose keys',
  "Docker's service specification lacks some keys of compose files, so shoal stores them as labels. `shoal inspect` shows them. " +
    'With `docker service create`, give labels of the service by `--label`, and those of its containers by `--container-label`.',
  rows('label of the service', 'stands for', IN_SERVICE),
  rows('label of its containers', 'stands for', IN_CONTAINER),
  rows('name', 'place and meaning', IN_OTHERS),
  '## Labels that shoal puts on containers',
  'Use them in filters and log collectors: `docker ps --filter label=shoal.service=shop_web`.',
  rows('label', 'value', ON_CONTAINERS),
  "Containers also have Swarm's labels `com.docker.stack.namespace` and `com.docker.swarm.*`, for tools that were written for Swarm.",
  rows('label', 'marks', ON_OTHERS),
];
