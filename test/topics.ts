/**
 * The sources of each topic of test/long, for `npm test long --changed`. A path that ends with `/` is a
 * folder.
 *
 * A source that no row names picks all topics, so the parts that every test uses are in no row. A source that
 * one row names must be in the row of each topic that depends on it. Helpers and pages of the manual need no
 * row, if a test imports them or names their path.
 */
const VOLUMES = [
  'agent/between/bulk/',
  'agent/features/copy/',
  'agent/data/mirror/',
  'agent/data/move/',
  'agent/data/tar/',
  'cli/actions/backup/',
  'cli/actions/copy/',
];
const BACKUPS = [
  'agent/data/backups/',
  'agent/data/restore/',
  'cli/actions/recover/',
  'protocol/views/backups/',
];
const STANDBYS = ['agent/data/standby/', 'protocol/auction/standby/'];
const DOMAINS = ['agent/features/domains/', 'cli/follow/domains/', 'protocol/network/domains/'];
const IMAGES = ['agent/features/images/', 'cli/actions/build/', 'protocol/reconcile/images/'];
const NETWORK = ['agent/drivers/network/', 'protocol/network/overlay/'];
const INSTALL = ['cli/setup/bundle/', 'cli/install/', 'cli/setup/provision/', 'cli/connection/ssh/'];

export const TOPICS: Readonly<Record<string, readonly string[]>> = {
  apps: ['examples/', ...VOLUMES, ...DOMAINS, ...IMAGES, ...NETWORK],
  chaos: [...VOLUMES, ...BACKUPS, ...STANDBYS, ...DOMAINS, ...IMAGES, ...NETWORK],
  console: [
    'cli/console/',
    'cli/demo/',
    'cli/connection/ssh/',
    'agent/features/history/',
    'protocol/control/whatif/',
    'protocol/model/autoupdate/',
    ...VOLUMES,
    ...STANDBYS,
  ],
  data: [
    'examples/',
    'agent/data/clone/',
    'protocol/views/clone/',
    ...VOLUMES,
    ...BACKUPS,
    ...STANDBYS,
    ...DOMAINS,
    ...IMAGES,
    ...NETWORK,
  ],
  deploy: ['examples/', ...DOMAINS, ...IMAGES, ...NETWORK],
  'docker-api': ['agent/serve/docker-api/', ...IMAGES, ...NETWORK, ...INSTALL],
  domains: ['examples/', ...DOMAINS, ...NETWORK],
  duties: ['agent/serve/docker-api/', 'agent/drivers/notify/', 'protocol/model/autoupdate/', ...IMAGES],
  engine: [],
  failures: [...IMAGES, ...NETWORK],
  hostile: ['agent/serve/docker-api/'],
  images: ['agent/between/bulk/', 'agent/serve/docker-api/', ...IMAGES],
  machines: [...VOLUMES, ...NETWORK],
  manual: ['site/'],
  network: [...NETWORK, ...INSTALL, 'agent/drivers/dns/'],
  searches: [
    'sim/',
    ...[...BACKUPS, ...STANDBYS, ...DOMAINS, ...IMAGES, ...NETWORK].filter((path) =>
      path.startsWith('protocol/'),
    ),
  ],
  sites: [...VOLUMES, ...BACKUPS, ...STANDBYS, ...DOMAINS, ...IMAGES, ...NETWORK, ...INSTALL],
  'test-hosts': [],
  trust: ['examples/', 'agent/serve/docker-api/', ...VOLUMES, ...DOMAINS, ...NETWORK, ...INSTALL],
  upgrade: [
    'examples/',
    'action.yml',
    'docs/install.md',
    'agent/serve/docker-api/',
    'cli/console/',
    ...VOLUMES,
    ...DOMAINS,
    ...NETWORK,
    ...INSTALL,
  ],
  vm: [
    'README.md',
    'package.json',
    'package-lock.json',
    'agent/startup/',
    'agent/base/system/',
    'agent/data/mirror/',
    ...NETWORK,
    ...INSTALL,
  ],
  volumes: [
    'agent/serve/docker-api/',
    'examples/',
    'agent/data/replace-compose/',
    ...VOLUMES,
    ...BACKUPS,
    ...STANDBYS,
    ...DOMAINS,
    ...INSTALL,
  ],
};

/**
 * The topic that runs alone, after the others. Only its row and its imports pick it, and its row spares no
 * other topic.
 */
export const VM = 'vm';

/** No long test depends on these. */
export const UNTESTED = ['.ci/', '.github/', '.gitignore', 'LICENSE', 'biome.json', 'docs/'];

/** The files of these topics start first, until vitest knows the time of each file. */
export const SLOW_TOPICS = ['data', 'network', 'upgrade'];
