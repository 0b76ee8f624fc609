/** The first table of the page of limits, from the constants in the code. */
import { BACKUP_HOOK_TIMEOUT_MS } from '../../../agent/data/backups/volumes.ts';
import { DEFAULT_STOP_GRACE_MS } from '../../../agent/drivers/engine/contract.ts';
import { MAX_RESERVED_PORTS } from '../../../agent/drivers/network/port-reservations.ts';
import { MAX_USAGE_SERIES } from '../../../agent/features/history/layout.ts';
import { MAX_UPLOAD_GIB } from '../../../agent/features/images/uploads/spool.ts';
import { MAX_FILES } from '../../../cli/compose/read/folder.ts';
import { MAX_FILE_BYTES } from '../../../cli/compose/read/limits.ts';
import { MAX_ALERT_PAUSE_MS } from '../../../protocol/base/contract/notify.ts';
import { MAX_FORWARDED_CONNECTIONS } from '../../../protocol/base/contract/sessions.ts';
import { MAX_BYTES_BY_FILE_KIND, MAX_STACK_FILES_TOTAL_BYTES } from '../../../protocol/base/formats/files.ts';
import { MAX_PUBLISHED_PORTS } from '../../../protocol/base/formats/ports.ts';
import { MAX_ROUTES_LABEL_LENGTH } from '../../../protocol/base/formats/route.ts';
import { MAX_REPLICAS } from '../../../protocol/base/formats/spec.ts';
import { MAX_SSH_KEYS } from '../../../protocol/base/formats/ssh-keys.ts';
import { MAX_STANDBY_COPIES } from '../../../protocol/base/formats/standby.ts';
import { MAX_STORED_FILES_BYTES } from '../../../protocol/control/commands/objects/new-files.ts';
import { REBOOT_ALLOWANCE_MS } from '../../../protocol/membership/verdict/shutdown.ts';
import { accessRuleType, domainRuleType } from '../../../protocol/model/objects/types/access.ts';
import { publicZoneType } from '../../../protocol/model/objects/types/dns-zone.ts';
import { MAX_TRUSTED_PROXIES } from '../../../protocol/model/objects/types/domain-settings.ts';
import { networkType } from '../../../protocol/model/objects/types/network.ts';
import { alertTargetType } from '../../../protocol/model/objects/types/target.ts';
import { MAX_USER_SCOPES, meshUserType } from '../../../protocol/model/objects/types/user.ts';
import { DNS_ADD_AFTER_MS } from '../../../protocol/network/domains/zones/hosts.ts';
import { MAX_ZONE_NAMES } from '../../../protocol/network/domains/zones/zone.ts';
import { MAX_RETAINED_PER_SLOT } from '../../../protocol/reconcile/containers/kept.ts';
import { MAX_SHUTDOWN_DRAIN_MS } from '../../../protocol/reconcile/containers/shutdown.ts';
import { table } from '../markdown.ts';

export const LIMITS = 'docs/reference/limits.md';

const count = (value: number | undefined): string => Number(value).toLocaleString('en-US');

/** Uses the first unit that gives a whole number above 1, so that nothing is rounded. */
function inUnits(value: number, units: Record<string, number>): string {
  const [name, unit] = Object.entries(units).find(([, one]) => value > one && value % one === 0)!;
  return `${count(value / unit)} ${name}`;
}

const size = (bytes: number): string =>
  inUnits(bytes, { GiB: 1024 ** 3, MiB: 1024 ** 2, KiB: 1024, bytes: 1 });
const time = (ms: number): string =>
  inUnits(ms, { days: 86_400_000, hours: 3_600_000, minutes: 60_000, seconds: 1_000, ms: 1 });

const ROWS = [
  ['Replicas of a service', count(MAX_REPLICAS)],
  ['Size of a Compose file or env file', size(MAX_FILE_BYTES)],
  ['Size of a secret', size(MAX_BYTES_BY_FILE_KIND.secret)],
  ['Size of a config', size(MAX_BYTES_BY_FILE_KIND.config)],
  ['All secrets and configs of a stack', size(MAX_STACK_FILES_TOTAL_BYTES)],
  ['All secrets, configs and logins of the mesh', size(MAX_STORED_FILES_BYTES)],
  ['Files and folders in a read-only project mount that a deploy copies', count(MAX_FILES)],
  ['Size of an image that a deployer sends', size(MAX_UPLOAD_GIB * 1024 ** 3)],
  ['Characters in all domains of a service', count(MAX_ROUTES_LABEL_LENGTH)],
  ['Connections of `shoal forward` through one host', count(MAX_FORWARDED_CONNECTIONS)],
  ['Access rules', count(accessRuleType.most)],
  ['Domains with an attached access rule', count(domainRuleType.most)],
  ['Address ranges of trusted proxies', count(MAX_TRUSTED_PROXIES)],
  ['DNS zones', count(publicZoneType.most)],
  ['Names that shoal manages in one DNS zone', count(MAX_ZONE_NAMES)],
  ['Networks that you create with `docker`', count(networkType.most)],
  ['Published ports of a service, counting each in a range', count(MAX_PUBLISHED_PORTS)],
  ['Ports that open on every host, in the whole mesh', count(MAX_RESERVED_PORTS)],
  ['Standby copies of a volume', count(MAX_STANDBY_COPIES)],
  ['Exited containers that a host keeps of each replica, with their logs', count(MAX_RETAINED_PER_SLOT)],
  ['Services, domains and hosts whose past usage one host records', count(MAX_USAGE_SERIES)],
  ['Alert targets', count(alertTargetType.most)],
  ['Users', count(meshUserType.most)],
  ['SSH keys of a user', count(MAX_SSH_KEYS)],
  ['Stacks, domains or mounts of a user, each', count(MAX_USER_SCOPES)],
  ['Time for a container to stop, unless you set `stop_grace_period`', time(DEFAULT_STOP_GRACE_MS)],
  ['Time that a host must be alive before it enters public DNS', time(DNS_ADD_AFTER_MS)],
  ['Time for tasks and visitors to leave a host that shuts down', time(MAX_SHUTDOWN_DRAIN_MS)],
  ['Time that a reboot may take before you get an alert', time(REBOOT_ALLOWANCE_MS)],
  ["Time for a backup's `before` or `after` command", time(BACKUP_HOOK_TIMEOUT_MS)],
  ['Longest pause or mute of alerts', time(MAX_ALERT_PAUSE_MS)],
];

export function sizesSection(): string {
  const notice = '<!-- `npm run docs` writes this section, by test/docs/pages/sizes.ts. -->';
  return `## Sizes and timers\n\n${notice}\n\n${table(['What', 'Limit'], ROWS)}\n\n`;
}

/** Returns the page with this section replaced. */
export const withSizes = (page: string): string =>
  page.replace(/^## Sizes and timers\n.*?(?=^## )/ms, sizesSection);
