/** What a release may change, by the keys of `releaseSettings` and the labels of services. */

import * as label from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { labelGroup } from '../../../protocol/rows/records/label.ts';
import { type FileChange, PRIVATE_NAME } from './files.ts';

export interface Edit {
  /** a key of `releaseSettings`, the group of a label, or another part of the file */
  key: string;
  name: string;
  /** what the working file says before the edit */
  before?: FileChange;
  after: FileChange;
  /** it belongs to the service and not to its release, so no rollback takes it back */
  isLasting?: true;
  /** a scenario has only one edit of each group */
  groups?: string[];
}

/** A service with data cannot run beside its successor, so its rename is an edit of its own. */
const FRONT = ['front'];
const MOUNTS = ['front', 'replicas'];

const DOMAINS = labelGroup(label.DOMAINS_LABEL);
const ACCESS = labelGroup(label.DOMAIN_ACCESS_LABEL);
const STAFF_ONLY = { labels: { [label.DOMAIN_ACCESS_LABEL]: 'staff' }, published: null };
const withVolume = (volume: string | null): FileChange => ({ volume, replicas: 1 });

const PRIVATE_BY_NAME = {
  domain: `${PRIVATE_NAME}/api`,
  published: null,
  labels: { [label.DOMAIN_ACCESS_LABEL]: 'public' },
};
const ADDRESSES = ['port', 'admin', 'access', 'domain', 'options'];

function ofNeighbour(key: string, name: string, change: Partial<FileChange['neighbour']>): Edit {
  const neighbour = { version: 'first', published: 7_070, domain: 'api.test' };
  const after = { neighbour: { ...neighbour, ...change } };
  return { key, name: `${name} of a neighbour`, before: { neighbour }, after, groups: ['neighbour'] };
}

/** The edits that change what visitors get, or what tasks reach. */
// biome-ignore format: one edit a line
export const VISIBLE_EDITS: Edit[] = [
  { key: 'Ports', name: 'published port', after: { published: 8_081 }, groups: ['port'] },
  { key: 'Ports', name: 'container port', after: { port: 3_000 } },
  { key: 'Ports', name: 'both ports', after: { published: 8_081, port: 3_000 }, groups: ['port'] },
  { key: 'Ports', name: 'first port', before: { published: null }, after: { published: 8_080 }, groups: ['port'] },
  { key: 'Ports', name: 'no port', after: { published: null }, groups: ['port'] },
  { key: 'Ports', name: 'admin port', after: { publishesAdmin: true }, groups: ['admin'] },
  { key: DOMAINS, name: 'domain', after: { domain: 'b.test/api' }, groups: ['domain'] },
  { key: DOMAINS, name: 'path', after: { domain: 'a.test/v2' }, groups: ['domain'] },
  { key: DOMAINS, name: 'no domain', after: { domain: null }, groups: ['domain', 'port', 'options'] },
  { key: 'Networks', name: 'network', after: { network: 's_other' }, groups: ['network'] },
  { key: 'Networks', name: 'default network', after: { network: null }, groups: ['network'] },
  { key: 'Networks', name: 'first network', before: { network: null }, after: { network: 's_back' }, groups: ['network'] },
  { key: 'Networks', name: 'joins a network', after: { usesCache: true }, groups: ['cache'] },
  { key: 'Networks', name: 'leaves a network', before: { usesCache: true }, after: { usesCache: false }, groups: ['cache'] },
  { key: 'Networks', name: 'alias', after: { alias: 'postgres' } },
  { key: 'mounts', name: 'first volume', before: withVolume(null), after: withVolume('s_files'), groups: MOUNTS },
  { key: 'mounts', name: 'no volume', before: withVolume('s_files'), after: withVolume(null), groups: MOUNTS },
  { key: 'secret', name: 'password', after: { password: 'two' } },
  { key: 'owner', name: 'new owner', after: { front: 'edge' }, groups: FRONT },
  { key: 'owner', name: 'rename', after: { front: 'app' }, groups: FRONT },
  { key: 'owner', name: 'rename with a volume', before: withVolume('s_files'), after: { front: 'app' }, groups: MOUNTS },
  {
    key: labelGroup(label.PROXY_OPTIONS_LABEL),
    name: 'proxy option',
    before: { labels: { [label.PROXY_OPTIONS_LABEL]: 'strip-path' } },
    after: { labels: { [label.PROXY_OPTIONS_LABEL]: 'sticky' } },
    groups: ['options'],
  },
  // A published port would lead round the access rule, so shoal refuses it.
  { key: ACCESS, name: 'access rule', after: STAFF_ONLY, isLasting: true, groups: ['port', 'admin', 'access'] },
  {
    key: ACCESS,
    name: 'no access rule',
    before: STAFF_ONLY,
    after: { labels: { [label.DOMAIN_ACCESS_LABEL]: 'public' } },
    isLasting: true,
    groups: ['port', 'admin', 'access'],
  },
  { key: DOMAINS, name: 'public name', before: PRIVATE_BY_NAME, after: { domain: 'b.test/api' }, groups: ADDRESSES },
  { key: 'Ports', name: 'port for a private name', before: PRIVATE_BY_NAME, after: { domain: null, published: 8_080 }, groups: ADDRESSES },
  ofNeighbour('Ports', 'port', { published: 7_071 }),
  ofNeighbour(DOMAINS, 'domain', { domain: 'api2.test' }),
  ofNeighbour('Ports', 'image and port', { version: 'next', published: 7_071 }),
];

function ofLabel(key: string, value: string, more: FileChange = {}, groups: string[] = []): Edit {
  return { key: labelGroup(key), name: key, after: { labels: { [key]: value }, ...more }, groups };
}

function ofDatabase(key: string, value: string, others: Record<string, string> = {}): Edit {
  const after = { databaseLabels: { [key]: value, ...others } };
  return { key: labelGroup(key), name: key, after, isLasting: true, groups: ['data protection'] };
}

/** These labels would make the web service a job. */
function ofMigration(key: string, value: string): Edit {
  return { key: labelGroup(key), name: key, after: { migrationLabels: { [key]: value } }, groups: ['runs'] };
}

const NEVER = '0 0 29 2 *';
const BACKUP = JSON.stringify([{ to: '/mnt/backups', schedule: NEVER, password: 's_password' }]);
const COPIES = { [label.STANDBY_LABEL]: 's_rows:copies=1,failover=auto' };
export const FOLDER = '/srv/media';
const folder = (ReadOnly: boolean): FileChange => ({ folder: { Source: FOLDER, ReadOnly } });

export const SITE = 'main';

/** The edits that mostly show in what `inspect` and Docker's API say of a service. */
const OTHER_EDITS: Edit[] = [
  { key: 'UpdateConfig', name: 'monitor', after: { update: { Monitor: 3e9 } } },
  { key: 'UpdateConfig', name: 'stop first', after: { update: { Order: 'stop-first' } } },
  { key: 'EndpointMode', name: 'endpoint mode', after: { endpointMode: 'dnsrr' } },
  ofLabel('team', 'blue'),
  ofLabel(label.DEFAULT_ROUTE_PORT_LABEL, '9000'),
  ofLabel(label.LISTEN_PORTS_LABEL, '80,3000,9000'),
  ofLabel(label.ALLOW_OTHER_WRITERS_LABEL, 'true'),
  ofLabel(label.SELINUX_LABEL, JSON.stringify({ [FOLDER]: 'z' }), folder(true), FRONT),
  ofLabel(label.READS_METRICS_LABEL, 'true'),
  ofMigration(label.RUN_ONCE_LABEL, 'false'),
  ofMigration(label.RUN_POLICY_LABEL, 'always'),
  ofLabel(label.DONE_ON_EXIT_LABEL, 'true'),
  ofLabel(label.BUILD_CHECKSUM_LABEL, 'a'.repeat(64)),
  ofLabel(label.REBALANCE_LABEL, 'false'),
  ofLabel(label.UNHEALTHY_POLICY_LABEL, 'keep'),
  ofLabel(label.WATCH_REQUESTS_LABEL, 'false'),
  ofLabel(label.AUTO_UPDATE_LABEL, 'false'),
  ofLabel(label.SHARED_FOLDERS_LABEL, JSON.stringify([FOLDER]), folder(false), FRONT),
  ofLabel(label.READS_FOLDERS_LABEL, JSON.stringify([FOLDER]), folder(true), FRONT),
  ofLabel(label.DATA_FOLDERS_LABEL, JSON.stringify(['/usr/local/data'])),
  ofLabel(label.DEPENDS_ON_LABEL, 's_migrate:service_completed_successfully,s_db:service_started'),
  ofLabel(label.PULL_POLICY_LABEL, 'missing'),
  ofLabel(label.EXTERNAL_VOLUMES_LABEL, 's_archive'),
  ofLabel(label.CHOSEN_PORTS_LABEL, '8080', {}, ['port']),
  ofLabel(label.ATTACHABLE_NETWORKS_LABEL, 's_back', {}, ['network']),
  ofLabel(label.ENCRYPTED_NETWORKS_LABEL, 's_back', {}, ['network']),
  { ...ofLabel(label.STACK_SITE_LABEL, SITE), isLasting: true },
  { ...ofLabel(label.AUTOSCALE_LABEL, 'max=8', {}, FRONT), isLasting: true },
  ofDatabase(label.BACKUP_LABEL, BACKUP),
  ofDatabase(label.DRILL_SETTINGS_LABEL, JSON.stringify({ schedule: NEVER }), {
    [label.BACKUP_LABEL]: BACKUP,
  }),
  ofDatabase(label.STANDBY_LABEL, 's_rows:copies=1'),
  ofDatabase(label.FENCED_LABEL, 's_rows', COPIES),
  ofDatabase(label.MAX_SYNC_PAUSE_LABEL, 's_rows=10s', COPIES),
];

export const EDITS: Edit[] = [...VISIBLE_EDITS, ...OTHER_EDITS];

/** No file sets these labels: commands write them, or shoal derives them. */
export const NOT_OF_FILES = [
  STACK_LABEL,
  label.EFFECTIVE_ACCESS_LABEL,
  label.OVERLAPS_LABEL,
  label.INGRESS_PORTS_LABEL,
  label.ENCLOSED_LABEL,
  label.ADDED_ROUTES_LABEL,
  label.ADDED_PROXY_OPTIONS_LABEL,
  label.SHARED_MOUNT_POINTS_LABEL,
  label.STOPPED_LABEL,
  label.ONE_OFF_LABEL,
  label.ADMIN_ONE_OFF_LABEL,
];

export function editNamed(name: string): Edit {
  const edit = EDITS.find((one) => one.name === name);
  if (!edit) throw new Error(`no edit is called ${name}`);
  return edit;
}
