/**
 * Remarks on supported compose keys: a hint at what differs from Docker Compose, and the guide that explains
 * the key.
 */

const see = (title: string, place: string): string => `See [${title}](../guides/${place}).`;

const ALIASES = `Another name of the service in DNS. ${see('Reach a service by name', 'connect-services.md#reach-a-service-by-name')}`;
const TOGETHER = see('Keep containers together', 'placement.md#keep-containers-together');
const DEVICES = see('Use GPUs and devices', 'placement.md#use-gpus-and-devices');
const FILES = see('Secrets and configs', 'secrets-and-configs.md');
const NETWORKS = see('Connect services', 'connect-services.md');
const VOLUMES = see('Volumes', 'volumes.md');
const DRIVERS = see('Share files across hosts', 'volumes.md#share-files-across-hosts');
const VARIABLES = see('Set environment variables', 'stacks.md#set-environment-variables');
const WHICH_FILES = see('Use several files', 'stacks.md#use-several-files');
const CGROUP_V1 = 'Only on hosts with cgroup v1. The deploy notes that.';
const RESTARTS = see('Restart crashed containers', 'updates.md#restart-crashed-containers');
const PLACEMENT = see(
  'Spread replicas and reserve capacity',
  'placement.md#spread-replicas-and-reserve-capacity',
);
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
    build: see('Build without a registry', 'images.md#build-without-a-registry'),
    configs: FILES,
    container_name: `Doesn't name the container, so use \`shoal exec SERVICE\` instead of \`docker exec NAME\`. ${ALIASES}`,
    depends_on: `Orders the first start, and the updates of one deploy. ${see('Start services in order', 'stacks.md#start-services-in-order')}`,
    devices: DEVICES,
    dns: see('Connect services', 'connect-services.md#good-to-know'),
    env_file: VARIABLES,
    environment: VARIABLES,
    extends: WHICH_FILES,
    gpus: DEVICES,
    healthcheck: `An unhealthy container is replaced, unless it writes to a volume or no replica is healthy. ${see('Write a health check', 'updates.md#write-a-health-check')}`,
    'healthcheck.start_interval': 'Needs Docker 25 and `start_period`. The deploy lists older hosts.',
    image: see('Pull from a registry', 'images.md#pull-from-a-registry'),
    ipc: TOGETHER,
    mem_swappiness: CGROUP_V1,
    oom_kill_disable: CGROUP_V1,
    isolation: 'Only `default`.',
    labels: LABELS,
    links: ALIASES,
    network_mode: TOGETHER,
    networks: NETWORKS,
    pid: TOGETHER,
    ports: `\`"8080:80"\` opens on every host that the constraints and site allow. ${see('Publish a port', 'connect-services.md#publish-a-port')}`,
    profiles: WHICH_FILES,
    pull_policy: see('Pull from a registry', 'images.md#pull-from-a-registry'),
    restart: `Without this key a service restarts whenever it exits. A service that has no \`deploy\` either has finished when it exits with code 0. ${RESTARTS}`,
    secrets: FILES,
    stop_grace_period: see('Let requests finish', 'updates.md#let-requests-finish'),
    volumes: `A volume lives on one host. ${VOLUMES}`,
    volumes_from: TOGETHER,
    'x-shoal': 'See [x-shoal](labels.md#x-shoal-of-a-service).',
  },
  'Services: build': {
    'build.additional_contexts':
      'Needs buildx. `service:NAME` needs its default builder, and turns `pull` off.',
    'build.secrets': 'From a file or a variable. Needs buildx.',
    'build.platforms': 'Only one platform, that of the hosts.',
  },
  'Services: deploy': {
    'deploy.endpoint_mode': see('Connect services', 'connect-services.md'),
    'deploy.labels': LABELS,
    'deploy.mode': `\`replicated\`, \`global\`, \`replicated-job\` or \`global-job\`. ${see('Jobs', 'jobs.md')}`,
    'deploy.placement.constraints': see('Constraints', 'placement.md#constraints'),
    'deploy.placement.max_replicas_per_node': PLACEMENT,
    'deploy.placement.preferences': PLACEMENT,
    'deploy.replicas': see('Share a volume between replicas', 'volumes.md#share-a-volume-between-replicas'),
    'deploy.resources.reservations': PLACEMENT,
    'deploy.resources.reservations.devices': DEVICES,
    'deploy.restart_policy': `Wins over \`restart\`. ${RESTARTS}`,
    'deploy.rollback_config': see('Roll back a service', 'updates.md#roll-back-a-service'),
    'deploy.update_config': see('Control the rollout', 'updates.md#control-the-rollout'),
  },
  'Services: ports and networks': { 'networks.NAME.aliases': ALIASES },
  'Services: mounts': {
    'volumes[].volume.subpath': 'Needs Docker 26.',
    'volumes[].x-shoal': 'See [x-shoal](labels.md#x-shoal-of-a-bind-mount).',
  },
  Networks: {
    driver_opts: `Only \`encrypted\`, and Docker's \`host_binding_ipv4\`. ${see('Require encryption for a stack', 'firewalls-and-encryption.md#require-encryption-for-a-stack')}`,
    external: see('Connect two stacks', 'connect-services.md#connect-two-stacks'),
  },
  Volumes: {
    driver: DRIVERS,
    driver_opts: DRIVERS,
    'x-shoal': 'See [x-shoal](labels.md#x-shoal-of-a-volume).',
  },
  'Configs and secrets': {
    external: see(
      'Keep the content in your project',
      'secrets-and-configs.md#keep-the-content-in-your-project',
    ),
  },
};
