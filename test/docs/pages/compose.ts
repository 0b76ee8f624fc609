/** The page of compose keys, from the tables that `shoal deploy` reads files with. */
import { BUILD_KEYS } from '../../../cli/compose/keys/build.ts';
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
import { FILE_KEYS, FILE_USE_KEYS } from '../../../cli/compose/keys/files.ts';
import { HEALTHCHECK_KEYS } from '../../../cli/compose/keys/healthcheck.ts';
import { INCLUDE_KEYS } from '../../../cli/compose/keys/include.ts';
import type { Key, Keys } from '../../../cli/compose/keys/key.ts';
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
import { type Blocks, code, linkTo, sentence, table } from '../markdown.ts';
import { REMARKS } from './compose-remarks.ts';

/** Headings of the page, each with its tables by the path that leads to their keys. */
export const SECTIONS: Record<string, Record<string, Keys<never>>> = {
  'Top level': { '': TOP_KEYS, 'include[].': INCLUDE_KEYS },
  Services: {
    '': SERVICE_KEYS,
    'depends_on.NAME.': DEPENDENCY_KEYS,
    'env_file[].': ENV_FILE_KEYS,
    'extends.': EXTENDS_KEYS,
    'healthcheck.': HEALTHCHECK_KEYS,
    'logging.': LOGGING_KEYS,
  },
  'Services: build': { 'build.': BUILD_KEYS },
  'Services: deploy': {
    'deploy.': DEPLOY_KEYS,
    'deploy.placement.': PLACEMENT_KEYS,
    'deploy.resources.': RESOURCE_KEYS,
    'deploy.resources.limits.': LIMIT_KEYS,
    'deploy.resources.reservations.': RESERVATION_KEYS,
    'deploy.restart_policy.': RESTART_POLICY_KEYS,
    'deploy.rollback_config.': ROLLBACK_KEYS,
    'deploy.update_config.': UPDATE_KEYS,
  },
  'Services: ports and networks': { 'ports[].': LONG_PORT_KEYS, 'networks.NAME.': ATTACHMENT_KEYS },
  'Services: mounts': {
    'volumes[].': LONG_MOUNT_KEYS,
    'volumes[].bind.': MOUNTED_FOLDER_KEYS,
    'volumes[].tmpfs.': TMPFS_KEYS,
    'volumes[].volume.': MOUNTED_VOLUME_KEYS,
  },
  'Services: configs and secrets': { '': FILE_USE_KEYS },
  Networks: { '': NETWORK_KEYS },
  Volumes: { '': VOLUME_KEYS },
  'Configs and secrets': { '': FILE_KEYS },
};

function verdictOf(key: Key<never>, remark = ''): string[] {
  if (key.verdict === 'honoured') return ['yes', remark];
  if (key.verdict === 'refused') return ['**no**', sentence(key.instead)];
  return [key.verdict === 'needless' ? 'not needed' : '**no effect**', sentence(key.because)];
}

function section(heading: string): Blocks {
  const keys = new Map(
    Object.entries(SECTIONS[heading] ?? {}).flatMap(([path, level]) =>
      Object.entries(level).map(([name, key]) => [`${path}${name}`, key] as const),
    ),
  );
  const remarks = REMARKS[heading] ?? {};
  const stale = Object.keys(remarks).find((path) => keys.get(path)?.verdict !== 'honoured');
  if (stale)
    throw new Error(`${stale} is no supported key: remove it from test/docs/pages/compose-remarks.ts`);
  const rows = [...keys.keys()]
    .sort()
    .map((path) => [code(path), ...verdictOf(keys.get(path)!, remarks[path])]);
  return [`## ${heading}`, table(['key', 'supported', 'remark'], rows)];
}

export const compose = (): Blocks => [
  '# Compose file reference',
  '`shoal deploy` reads files of the Compose specification. This page says what becomes of each key. ' +
    '`shoal deploy --dry-run` checks a file and changes nothing.',
  table(
    ['supported', 'meaning'],
    [
      [
        'yes',
        'The key takes effect. [Coming from Docker Compose](../from-compose.md) lists what behaves differently.',
      ],
      ['**no**', '`deploy` refuses the file, shows the line, and says what to write instead.'],
      ['**no effect**', '`deploy` accepts the file and prints a note about what differs from Docker.'],
      ['not needed', 'Services are the same with and without the key.'],
    ],
  ),
  'An unknown key is an error. Extensions (`x-...`) are ignored, except for [`x-shoal`](labels.md). ' +
    '`[]` stands for an entry of a list in the long syntax.',
  Object.keys(SECTIONS)
    .map((heading) => `* ${linkTo(heading)}`)
    .join('\n'),
  ...Object.keys(SECTIONS).flatMap(section),
];
