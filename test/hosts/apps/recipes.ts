// Stand-ins for official images, since test hosts reach no registry. Each has the real program from Debian's
// packages, and the entrypoint, variables, user, volumes, ports and stop signal of the official image. The
// programs have the versions of Debian 12, also where a tag names the newer version that an example uses.

/**
 * The folder with the recipe's name holds `setup.sh`, which runs once inside the new layer, and programs for
 * /usr/local/bin.
 */
export interface Recipe {
  /** Debian's packages. All that they depend on is downloaded too. */
  packages: string[];
  /**
   * Matches the downloaded packages that go into the layer. The other packages give only the libraries that
   * these load.
   */
  whole: RegExp;
}

interface Image extends Recipe {
  tags: string[];
  /** another recipe, whose folder and layer this image shares */
  filesOf?: string;
  /** as in `docker image inspect` */
  config: {
    Entrypoint?: string[];
    Cmd: string[];
    Env?: string[];
    User?: string;
    WorkingDir?: string;
    Volumes?: Record<string, object>;
    ExposedPorts?: Record<string, object>;
    StopSignal?: string;
  };
}

/** The layer below every image. */
export const BASE: Recipe = {
  packages: ['bash', 'busybox', 'dash', 'libc-bin', 'libssl3', 'netbase', 'util-linux'],
  whole: /^(bash|busybox|dash|libc6|libc-bin|libssl3|netbase)$/,
};

const Entrypoint = ['docker-entrypoint.sh'];

const REDIS = {
  packages: ['redis-server'],
  whole: /^redis-/,
  config: { Entrypoint, Cmd: ['redis-server'], WorkingDir: '/data', ExposedPorts: { '6379/tcp': {} } },
};

const RABBITMQ_PORTS = [4369, 5671, 5672, 15671, 15672, 15691, 15692, 25672];

export const APPS = {
  postgres: {
    // This is not `latest`, since PostgreSQL 18 declares its volume at /var/lib/postgresql.
    tags: ['postgres:15'],
    packages: ['postgresql'],
    whole: /^(postgresql(-client)?-\d+|tzdata)$/,
    config: {
      Entrypoint,
      Cmd: ['postgres'],
      Env: ['PGDATA=/var/lib/postgresql/data'],
      Volumes: { '/var/lib/postgresql/data': {} },
      ExposedPorts: { '5432/tcp': {} },
      StopSignal: 'SIGINT',
    },
  },
  mariadb: {
    tags: ['mariadb:10.11', 'mariadb:latest'],
    packages: ['mariadb-server-core', 'mariadb-client-core'],
    whole: /^mariadb-(server|client)-core$/,
    config: {
      Entrypoint,
      Cmd: ['mariadbd'],
      Volumes: { '/var/lib/mysql': {} },
      ExposedPorts: { '3306/tcp': {} },
    },
  },
  redis: { ...REDIS, tags: ['redis:7'], config: { ...REDIS.config, Volumes: { '/data': {} } } },
  'redis-8': { ...REDIS, tags: ['redis:8', 'redis:latest'], filesOf: 'redis' },
  nginx: {
    tags: ['nginx:latest'],
    packages: ['nginx'],
    whole: /^nginx/,
    config: {
      Entrypoint,
      Cmd: ['nginx', '-g', 'daemon off;'],
      ExposedPorts: { '80/tcp': {} },
      StopSignal: 'SIGQUIT',
    },
  },
  haproxy: {
    tags: ['haproxy:2.6', 'haproxy:latest'],
    packages: ['haproxy'],
    whole: /^haproxy$/,
    config: {
      Entrypoint,
      Cmd: ['haproxy', '-f', '/usr/local/etc/haproxy/haproxy.cfg'],
      User: 'haproxy',
      WorkingDir: '/var/lib/haproxy',
      StopSignal: 'SIGUSR1',
    },
  },
  wordpress: {
    tags: ['wordpress:6', 'wordpress:latest'],
    packages: [
      'wordpress',
      'wordpress-theme-twentytwentythree',
      'apache2',
      'libapache2-mod-php',
      'php-mysql',
    ],
    whole:
      /^(wordpress|apache2-bin|libapache2-mod-php|php[\d.]+-(common|mysql)|php-getid3|libjs-|media-types|tzdata)/,
    config: {
      Entrypoint,
      Cmd: ['apache2-foreground'],
      WorkingDir: '/var/www/html',
      Volumes: { '/var/www/html': {} },
      ExposedPorts: { '80/tcp': {} },
      StopSignal: 'SIGWINCH',
    },
  },
  // Test hosts reach no index of packages, so this image already has what the examples ask pip for.
  python: {
    tags: ['python:3.11', 'python:3.11-slim', 'python:3.15-slim', 'python:latest'],
    packages: ['python3-pip', 'gunicorn', 'python3-flask', 'python3-psycopg2', 'python3-redis'],
    whole: /^((lib)?python3|gunicorn)/,
    config: { Cmd: ['python3'] },
  },
  etcd: {
    tags: [
      'quay.io/coreos/etcd:v3.6.16',
      'quay.io/coreos/etcd:v3.4.23',
      'gcr.io/etcd-development/etcd:v3.4.23',
    ],
    packages: ['etcd-server', 'etcd-client'],
    whole: /^etcd-/,
    config: { Cmd: ['/usr/local/bin/etcd'], ExposedPorts: { '2379/tcp': {}, '2380/tcp': {} } },
  },
  rabbitmq: {
    tags: ['rabbitmq:4-management', 'rabbitmq:3.10-management'],
    packages: ['rabbitmq-server'],
    whole: /^(rabbitmq-server|erlang-)/,
    config: {
      Entrypoint,
      Cmd: ['rabbitmq-server'],
      Env: ['HOME=/var/lib/rabbitmq', 'RABBITMQ_LOGS=-'],
      Volumes: { '/var/lib/rabbitmq': {} },
      ExposedPorts: Object.fromEntries(RABBITMQ_PORTS.map((port) => [`${port}/tcp`, {}])),
    },
  },
  prometheus: {
    tags: ['prom/prometheus:v2.42.0', 'prom/prometheus:latest'],
    packages: ['prometheus'],
    whole: /^prometheus$/,
    config: {
      Entrypoint: ['/bin/prometheus'],
      Cmd: ['--config.file=/etc/prometheus/prometheus.yml', '--storage.tsdb.path=/prometheus'],
      User: 'nobody',
      WorkingDir: '/prometheus',
      Volumes: { '/prometheus': {} },
      ExposedPorts: { '9090/tcp': {} },
    },
  },
  'syslog-ng': {
    tags: ['balabit/syslog-ng:4.12.0', 'balabit/syslog-ng:3.38.1'],
    packages: ['syslog-ng-core'],
    whole: /^syslog-ng-core$/,
    config: { Cmd: ['syslog-ng', '-F'], ExposedPorts: { '514/udp': {}, '601/tcp': {}, '6514/tcp': {} } },
  },
} satisfies Record<string, Image>;

export type App = keyof typeof APPS;
export const ALL_APPS = Object.keys(APPS) as App[];
