/** Remarks on supported compose keys: a hint at what differs from Docker Compose, and the guide that explains the key. */

const see = (title: string, place: string): string => `See [${title}](../guides/${place}).`;

const ALIASES = `Another name of the service in DNS. ${see('Aliases', 'service-discovery.md#aliases')}`;
const TOGETHER = see('Tasks that run together', 'placement.md#tasks-that-run-together');
const DEVICES = see('GPUs and devices', 'placement.md#gpus-and-devices');
const FILES = see('Secrets and configs', 'secrets-and-configs.md');
const NETWORKS = see('Networks', 'networks.md');
const VOLUMES = see('Volumes and bind mounts', 'volumes.md');
const DRIVERS = see('NFS and volume drivers', 'share-volumes.md#nfs-and-volume-drivers');
const VARIABLES = see('Environment variables', 'deploy.md#environment-variables');
const WHICH_FILES = see('Which files are read', 'deploy.md#which-files-are-read');
const CGROUP_V1 = 'Only on hosts with cgroup v1. The deploy notes that.';
const RESTARTS = see('Restart policies', 'health-checks.md#restart-policies');
const PLACEMENT = see('Placement', 'placement.md#other-options');
const LABELS = 'See [Labels](labels.md#labels-of-services).';

/** By heading of the page, and path of the key. */
export const REMARKS: Record<string, Record<string, string>> = {
  'Top level': {
    configs: FILES,
    include: WHICH_FILES,
    name: 'The name of the stack.',
    networks: NETWORKS,
    secrets: FILES,
    volumes: VOLUMES,
  },
  Services: {
    build: see('Build without a registry', 'images-and-registries.md#build-without-a-registry'),
    configs: FILES,
    container_name: ALIASES,
    depends_on: `Orders the first start, and the updates of one deploy. ${see('Start order', 'deploy.md#start-order')}`,
    devices: DEVICES,
    dns: see('Names outside the mesh', 'service-discovery.md#names-outside-the-mesh'),
    env_file: VARIABLES,
    environment: VARIABLES,
    extends: WHICH_FILES,
    gpus: DEVICES,
    healthcheck: `An unhealthy container is replaced. ${see('Health checks', 'health-checks.md')}`,
    'healthcheck.start_interval': 'Needs Docker 25 and `start_period`. The deploy names older hosts.',
    image: see('Tags and digests', 'images-and-registries.md#tags-and-digests'),
    ipc: TOGETHER,
    mem_swappiness: CGROUP_V1,
    oom_kill_disable: CGROUP_V1,
    isolation: 'Only `default`.',
    labels: LABELS,
    links: ALIASES,
    network_mode: TOGETHER,
    networks: NETWORKS,
    pid: TOGETHER,
    ports: `\`"8080:80"\` opens on every host. ${see('Kinds of ports', 'ports.md#kinds-of-ports')}`,
    profiles: WHICH_FILES,
    pull_policy: see('Tags and digests', 'images-and-registries.md#tags-and-digests'),
    restart: `Without this key a service restarts whenever it ends. ${RESTARTS}`,
    secrets: FILES,
    stop_grace_period: see('Connection draining', 'rolling-updates.md#connection-draining'),
    volumes: `A volume lives on one host. ${VOLUMES}`,
    volumes_from: TOGETHER,
    'x-shoal': 'See [x-shoal](labels.md#x-shoal-of-a-service).',
  },
  'Services: build': { 'build.platforms': 'Only one platform, that of the hosts.' },
  'Services: deploy': {
    'deploy.endpoint_mode': see('Service discovery', 'service-discovery.md'),
    'deploy.labels': LABELS,
    'deploy.mode': `\`replicated\`, \`global\`, \`replicated-job\` or \`global-job\`. ${see('Jobs', 'jobs.md')}`,
    'deploy.placement.constraints': see('Constraints', 'placement.md#constraints'),
    'deploy.placement.max_replicas_per_node': PLACEMENT,
    'deploy.placement.preferences': PLACEMENT,
    'deploy.replicas': see('Replicas and shared volumes', 'share-volumes.md#replicas-and-shared-volumes'),
    'deploy.resources.reservations': PLACEMENT,
    'deploy.resources.reservations.devices': DEVICES,
    'deploy.restart_policy': `Wins over \`restart\`. ${RESTARTS}`,
    'deploy.rollback_config': see('Roll back', 'rolling-updates.md#roll-back'),
    'deploy.update_config': see('Rolling updates', 'rolling-updates.md#options'),
  },
  'Services: ports and networks': { 'networks.NAME.aliases': ALIASES },
  'Services: mounts': {
    'volumes[].volume.subpath': 'Needs Docker 26.',
    'volumes[].x-shoal': 'See [x-shoal](labels.md#x-shoal-of-a-bind-mount).',
  },
  Networks: {
    driver_opts: `Only \`encrypted\`. ${see('Encryption', 'encryption.md#encrypted-networks')}`,
    external: see('Connect two stacks', 'networks.md#connect-two-stacks'),
  },
  Volumes: {
    driver: DRIVERS,
    driver_opts: DRIVERS,
    'x-shoal': 'See [x-shoal](labels.md#x-shoal-of-a-volume).',
  },
  'Configs and secrets': {
    external: see('Where the content comes from', 'secrets-and-configs.md#where-the-content-comes-from'),
  },
};
