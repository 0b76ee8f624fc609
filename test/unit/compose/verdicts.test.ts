/** shoal has a verdict for every key of the Compose specification: honoured, refused or without effect. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { DEPENDENCY_KEYS } from '../../../cli/compose/keys/depends-on.ts';
import {
  DEPLOY_KEYS,
  LIMIT_KEYS,
  PLACEMENT_KEYS,
  RESERVATION_KEYS,
  RESOURCE_KEYS,
  ROLLBACK_KEYS,
  UPDATE_KEYS,
} from '../../../cli/compose/keys/deploy.ts';
import { ENV_FILE_KEYS } from '../../../cli/compose/keys/env-file.ts';
import { EXTENDS_KEYS } from '../../../cli/compose/keys/extends.ts';
import { HEALTHCHECK_KEYS } from '../../../cli/compose/keys/healthcheck.ts';
import { INCLUDE_KEYS } from '../../../cli/compose/keys/include.ts';
import type { Key } from '../../../cli/compose/keys/key.ts';
import {
  LONG_MOUNT_KEYS,
  MOUNTED_FOLDER_KEYS,
  MOUNTED_VOLUME_KEYS,
  TMPFS_KEYS,
} from '../../../cli/compose/keys/mounts.ts';
import { ATTACHMENT_KEYS, NETWORK_KEYS } from '../../../cli/compose/keys/networks.ts';
import { LONG_PORT_KEYS } from '../../../cli/compose/keys/ports.ts';
import { RESTART_POLICY_KEYS } from '../../../cli/compose/keys/restart.ts';
import { LOGGING_KEYS, SERVICE_KEYS } from '../../../cli/compose/keys/service.ts';
import { TOP_KEYS } from '../../../cli/compose/keys/top.ts';
import { VOLUME_KEYS } from '../../../cli/compose/keys/volumes.ts';
import { load, mistakes } from './load-text.ts';

const SCHEMA: Record<string, string[]> = JSON.parse(
  readFileSync(new URL('schema-keys.json', import.meta.url), 'utf8'),
);

type AnyKeys = Readonly<Record<string, Key<never>>>;

const withMount = (text: string): string =>
  `volumes: {data: {}}\nservices: {web: {volumes: [{${text}}],\n  image: b}}`;

/** For each level its table of keys, and a compose file with a given key there. */
const LEVELS: Record<string, { keys: AnyKeys; file: (key: string) => string }> = {
  top: { keys: TOP_KEYS, file: (key) => `services: {web: {image: b}}\n${key}: {}` },
  service: { keys: SERVICE_KEYS, file: (key) => `services:\n  web:\n    image: b\n    ${key}: {}` },
  deploy: { keys: DEPLOY_KEYS, file: (key) => `services: {web: {image: b, deploy: {\n  ${key}: {}}}}` },
  resources: {
    keys: RESOURCE_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {resources: {\n  ${key}: {}}}}}`,
  },
  limits: {
    keys: LIMIT_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {resources: {limits: {\n  ${key}: {}}}}}}`,
  },
  reservations: {
    keys: RESERVATION_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {resources: {reservations: {\n  ${key}: {}}}}}}`,
  },
  placement: {
    keys: PLACEMENT_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {placement: {\n  ${key}: {}}}}}`,
  },
  restart_policy: {
    keys: RESTART_POLICY_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {restart_policy: {\n  ${key}: {}}}}}`,
  },
  update_config: {
    keys: UPDATE_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {update_config: {\n  ${key}: {}}}}}`,
  },
  rollback_config: {
    keys: ROLLBACK_KEYS,
    file: (key) => `services: {web: {image: b, deploy: {rollback_config: {\n  ${key}: {}}}}}`,
  },
  healthcheck: {
    keys: HEALTHCHECK_KEYS,
    file: (key) => `services: {web: {image: b, healthcheck: {\n  ${key}: {}}}}`,
  },
  depends_on: {
    keys: DEPENDENCY_KEYS,
    file: (key) => `services: {web: {image: b, depends_on: {db: {\n  ${key}: {}}}}, db: {image: b}}`,
  },
  env_file: {
    keys: ENV_FILE_KEYS,
    file: (key) => `services: {web: {image: b, env_file: [{path: a.env, required: false,\n  ${key}: {}}]}}`,
  },
  ports: {
    keys: LONG_PORT_KEYS,
    file: (key) => `services: {web: {image: b, ports: [{target: 80,\n  ${key}: {}}]}}`,
  },
  mounts: {
    keys: LONG_MOUNT_KEYS,
    file: (key) => withMount(`source: data, target: /a,\n  ${key}: {}`),
  },
  'mounted volume': {
    keys: MOUNTED_VOLUME_KEYS,
    file: (key) => withMount(`source: data, target: /a, volume: {\n  ${key}: {}}`),
  },
  'mounted folder': {
    keys: MOUNTED_FOLDER_KEYS,
    file: (key) => withMount(`type: bind, source: /etc, target: /a, bind: {\n  ${key}: {}}`),
  },
  'mounted memory': {
    keys: TMPFS_KEYS,
    file: (key) => withMount(`type: tmpfs, target: /a, tmpfs: {\n  ${key}: {}}`),
  },
  volumes: {
    keys: VOLUME_KEYS,
    file: (key) => `services: {web: {image: b}}\nvolumes: {data: {\n  ${key}: {}}}`,
  },
  networks: {
    keys: NETWORK_KEYS,
    file: (key) => `services: {web: {image: b}}\nnetworks: {back: {\n  ${key}: {}}}`,
  },
  'networks of a service': {
    keys: ATTACHMENT_KEYS,
    file: (key) => `services: {web: {image: b, networks: {default: {\n  ${key}: {}}}}}`,
  },
  extends: {
    keys: EXTENDS_KEYS,
    file: (key) => `services: {a: {image: b}, web: {extends: {service: a,\n  ${key}: {}}}}`,
  },
  include: {
    keys: INCLUDE_KEYS,
    file: (key) => `services: {web: {image: b}}\ninclude: [{path: [],\n  ${key}: {}}]`,
  },
  logging: {
    keys: LOGGING_KEYS,
    file: (key) => `services: {web: {image: b, logging: {\n  ${key}: {}}}}`,
  },
};

const verdictsOf = (wanted: Key<never>['verdict']): [string, string][] =>
  Object.entries(LEVELS).flatMap(([level, { keys }]) =>
    Object.entries(keys).flatMap(([name, { verdict }]): [string, string][] =>
      verdict === wanted ? [[level, name]] : [],
    ),
  );

describe('tables', () => {
  it.each(Object.keys(LEVELS))('%s knows exactly the keys of the schema', (level) => {
    const ofCompose = Object.keys(LEVELS[level]!.keys).filter((key) => !key.startsWith('x-'));
    expect(ofCompose.sort()).toEqual(SCHEMA[level]);
  });

  it('honours what is promised', () => {
    expect(verdictsOf('honoured').map(([level, name]) => `${level}.${name}`)).toMatchSnapshot();
  });
});

describe('the message for an unsupported key has file, line, key and what to write instead', () => {
  it.each(verdictsOf('refused'))('%s: %s', (level, name) => {
    const { file } = LEVELS[level]!;
    const line =
      file(name)
        .split('\n')
        .findIndex((text) => text.includes(`${name}:`)) + 1;
    const lines = mistakes(file(name));
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(new RegExp(`^a\\.yaml:${line}:\\d+: \\S*\\b${name}: not supported yet; .{6,}$`));
  });
});

describe('a key without effect gives a note and changes nothing', () => {
  it.each(verdictsOf('no effect here'))('%s: %s', (level, name) => {
    const { services, notes } = load(LEVELS[level]!.file(name));
    expect(notes.map(({ message }) => message)).toEqual([expect.stringMatching(/^no effect here: .{10,}/)]);
    expect(services).toEqual(load(LEVELS[level]!.file('x-nothing')).services);
  });
});

describe('a key that begins with x- is ignored on every level', () => {
  it.each(Object.keys(LEVELS))('%s', (level) => {
    const { services, notes } = load(LEVELS[level]!.file('x-mine'));
    expect(notes).toEqual([]);
    expect(JSON.stringify(services)).not.toContain('mine');
  });

  it.each(['true', 'false'])(
    'except x-shoal: {rebalance: %s}, which is a label of the service',
    (setting) => {
      const { services, notes } = load(`services: {web: {image: b, x-shoal: {rebalance: ${setting}}}}`);
      expect([services[0]?.Labels?.['shoal.rebalance'], notes]).toEqual([setting, []]);
    },
  );

  it.each(['restart', 'keep'])('except x-shoal: {unhealthy: %s}, which is a label too', (setting) => {
    const { services, notes } = load(`services: {web: {image: b, x-shoal: {unhealthy: ${setting}}}}`);
    expect([services[0]?.Labels?.['shoal.unhealthy'], notes]).toEqual([setting, []]);
  });

  const WEB = 'services: {web: {image: b, volumes: [data:/data]}}';

  it.each([
    ['backup', `{${WEB}, volumes: {data: }, x-shaol: {backup: {to: /mnt}}}`],
    ['copies', `{${WEB}, volumes: {data: {x-shaol: {copies: 1}}}}`],
    ['copies', `{${WEB}, volumes: {data: }, x-shoal: {copies: 1}}`],
    ['copies', `{x-safe: &safe {copies: 1}, ${WEB}, volumes: {data: {x-shoals: *safe}}}`],
    ['copies', 'services: {web: {image: b, x-shoal: {copies: 1}}}'],
    ['sockt', 'services: {web: {image: b, x-shoal: {sockt: read-only}}}'],
    ['run', 'services: {web: {image: b, x-shoal: {run: once}}}'],
    ['schedule', 'services: {web: {image: b, deploy: {x-shoal: {schedule: "@yearly"}}}}'],
  ])('%s is a mistake where it would protect nothing: %s', (name, file) => {
    expect(mistakes(file)).toEqual([expect.stringContaining(`move or remove ${name}, which has no effect`)]);
  });

  it.each(['x-shoal', 'x-shoal2'])('an anchor under %s may hold such settings', (key) => {
    const file = `{${key}: &safe {copies: 1}, ${WEB}, volumes: {data: {x-shoal: *safe}}}`;
    expect([mistakes(file), mistakes([file, file], { isUnprintable: true })]).toEqual([[], []]);
  });

  it('x-shoal without a known setting gives a note that it has no effect', () => {
    expect(load(LEVELS.service!.file('x-shoal')).notes[0]?.message).toContain('no effect here');
  });

  it.each([
    ['engine-socket', 'true'],
    ['{engine-socket: true}', 'true'],
    ['{engine-socket: false}', 'false'],
    ['{engine-sock: true}', undefined],
  ])('except x-shoal: %s, which makes the label %s', (setting, label) => {
    const { services, notes } = load(`services: {web: {image: b, x-shoal: ${setting}}}`);
    expect(services[0]?.TaskTemplate.ContainerSpec.Labels?.['shoal.engine-socket']).toBe(label);
    expect(notes).toHaveLength(label ? 0 : 1);
  });
});
