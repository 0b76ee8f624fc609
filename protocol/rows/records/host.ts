/** The record of a host about itself. A higher incarnation voids all accusations of lower ones (rule V15). */

import type { HostRequirement } from '../../base/engine.ts';
import { dictionary, flag, integer, list, object, oneOf, optional, text } from '../../base/wire/shape.ts';
import type { RecordKind, RowEntry } from './kind.ts';
import { entriesOf } from './table.ts';

export const MAX_REFUSED_REQUEST_LENGTH = 120;
export const MAX_REFUSED_SERVICES = 20;

/** Limit of agent starts: they are sent as 32 bits, and the count must still be able to rise. */
export const MAX_AGENT_START_COUNT = 4_000_000_000;

const MAX_LACKS = 500;
/** The missing requirements may take up this many characters in the record. */
const MAX_LACKS_LENGTH = 16_000;
/** The same for each list of folders. */
export const MAX_FOLDERS_LENGTH = 4_000;

/**
 * Cuts the list of missing requirements to what fits into the record. For a requirement that was cut, the
 * host refuses a task only after it has won the slot.
 */
export function truncateRequirements(
  requirements: HostRequirement[],
  maxLength = MAX_LACKS_LENGTH,
): HostRequirement[] {
  let length = 0;
  return requirements.slice(0, MAX_LACKS).filter((one) => {
    length += one.length;
    return length <= maxLength;
  });
}

/** Requirements of kinds that only later versions know are kept unchanged. */
const requirement = (value: unknown, path: string): HostRequirement =>
  text(4_200)(value, path) as HostRequirement;

export const MAX_FAILING_DOMAINS = 20;
export const MAX_DATA_DISKS = 5;
export const MAX_DISK_NAMES_LENGTH = 600;

/** `names`: its folders and volumes, in words; `isOfFiles`: it lacks inodes, not bytes */
const dataDisk = object({
  names: text(MAX_DISK_NAMES_LENGTH),
  usedMille: integer(0, 1000),
  isFull: flag,
  isOfFiles: flag,
  isOfVolumes: flag,
});

export const MAX_URL_PATH_REPORTS = 20;

/**
 * Counts of the latest requests whose path begins with `path`, since the given release of the domain's stack.
 */
export const URL_PATH_REPORT_FIELDS = {
  domain: text(253),
  path: text(200),
  release: text(80),
  good: integer(),
  failed: integer(),
};
const pathReport = object({
  ...URL_PATH_REPORT_FIELDS,
  before: object({ good: integer(), failed: integer() }),
});
export type UrlPathReport = ReturnType<typeof pathReport>;

export const MAX_ALARM_BYSTANDERS = 20;
/** The bystanders of an alarm: the ids of the services whose next release does not end it. */
export const bystandersShape = optional(list(text(80), MAX_ALARM_BYSTANDERS));
const domainAlarm = object({ domain: text(253), release: text(80), bystanders: bystandersShape });
export type FailingDomainAlarm = ReturnType<typeof domainAlarm>;

const pathDifference = object({
  service: text(80),
  release: text(80),
  domain: text(253),
  path: text(200),
  kind: oneOf('changed-answers', 'more-failures', 'slower-answers'),
  change: text(200),
  size: integer(),
});
export type UrlPathDifference = ReturnType<typeof pathDifference>;

export const MAX_REPORTED_LINKS = 20;
export const MAX_PROXY_TURN = 1_000_000;

/** `isPortOpen`: a TCP connect succeeds; `isApart`: no third host passes rows on either */
const missingLink = object({ host: text(100), isPortOpen: flag, isApart: flag });
export type MissingPeerLink = ReturnType<typeof missingLink>;

export const MAX_HOST_FAULTS = 5;
export const MAX_CHANGED_PROJECT_PATHS = 100;
export const MAX_HOST_FAULT_LENGTH = 700;

/**
 * `isSilent`: its heartbeats are missing, else only the overlay network fails; `domains`: those that cannot
 * be served, in words
 */
const unreached = object({ host: text(100), isSilent: flag, domains: optional(text(MAX_HOST_FAULT_LENGTH)) });
export type UnreachedHost = ReturnType<typeof unreached>;

/**
 * `isStopping`: the tasks that stay are being stopped; `backAt`: when the agent started again. Times are Unix
 * ms.
 */
const shutdown = object({
  since: integer(),
  isPowerOff: flag,
  isStopping: flag,
  backAt: optional(integer()),
});
export type HostShutdown = ReturnType<typeof shutdown>;

export const MAX_IMAGE_REPORTS = 50;
export const MAX_IMAGE_NAME_LENGTH = 500;

/** `absent`: the host lacks the image, and has not tried to get it; `failed`: its last try has failed */
const imageReport = object({
  image: text(MAX_IMAGE_NAME_LENGTH),
  status: oneOf('present', 'absent', 'failed'),
});
export type ImageStatusReport = ReturnType<typeof imageReport>;

const parse = object({
  name: text(253),
  address: text(253),
  port: integer(0, 65535),
  labels: dictionary(text(), 200),
  incarnation: integer(),
  /** change with every boot of the machine and every start of the engine (rule C4) */
  boot: text(200),
  engineStart: text(200),
  engineKind: text(20),
  engineVersion: text(100),
  os: text(40),
  arch: text(40),
  memoryBytes: integer(),
  nanoCpus: integer(),
  version: text(40),
  left: flag,
  /** true if the host has left because its join failed: that does not use up its invite (rule T10) */
  withdrawn: optional(flag),
  /** true if the agent was stopped in good order: its containers run on and count as before (rule V18) */
  away: optional(flag),
  /** an orderly shutdown of the machine, from its beginning until shortly after the return (rule V24) */
  shutdown: optional(shutdown),
  /**
   * nonce of this start of the agent, and the nonce last heard from another host with the same
   * key (see membership/verdict/duplicate-key.ts)
   */
  nonce: optional(text(100)),
  twin: optional(text(100)),
  /**
   * the count of agent starts in this host's datagrams, once it has heard another host with its key; the host
   * that keeps the key continues above this count
   */
  starts: optional(integer(0, MAX_AGENT_START_COUNT)),
  /** the needs of services that this host meets (`services/needs.ts`) */
  meets: optional(list(text(40), 200)),
  /** the level of this host's version; a stored row may lack it (rule K6) */
  level: optional(integer()),
  engineLabels: optional(dictionary(text(), 200)),
  /**
   * requirements of services, such as files and devices, that this host lacks (`placement/requirements.ts`)
   */
  lacks: optional(list(requirement, MAX_LACKS)),
  /**
   * required paths that are empty folders here, and those with files that a task has mounted here (rule D25)
   */
  emptyFolders: optional(list(requirement, MAX_LACKS)),
  readFolders: optional(list(requirement, MAX_LACKS)),
  /**
   * one line for each port of a service that this host cannot open, since another program has it (rule E1)
   */
  shut: optional(list(text(300), 50)),
  /** why this host has no overlay network */
  noOverlay: optional(text(300)),
  /** neighbours whose heartbeats arrive while no link to them works (rule V29) */
  unlinked: optional(list(missingLink, MAX_REPORTED_LINKS)),
  /** live hosts that this one has not reached for a while (rule V36) */
  unreached: optional(list(unreached, MAX_REPORTED_LINKS)),
  /** one line for each fault of the agent, and for each removal that it does not obey (rule V36) */
  faults: optional(list(text(MAX_HOST_FAULT_LENGTH), MAX_HOST_FAULTS)),
  disputes: optional(list(text(MAX_HOST_FAULT_LENGTH), MAX_HOST_FAULTS)),
  /**
   * the file origins on this host that differ from their stored copies; `isSeen`: the service's tasks here
   * see the change (rule D6)
   */
  changedPaths: optional(
    list(object({ service: text(100), version: text(100), isSeen: flag }), MAX_CHANGED_PROJECT_PATHS),
  ),
  /** blocks of the hosts to which the overlay network loses large packets (rule V31) */
  narrow: optional(list(integer(), MAX_REPORTED_LINKS)),
  /** the fullest disk while it is nearly full */
  fullDisk: optional(object({ usedMille: integer(0, 1000), isFull: flag })),
  /** the further disks with data that are nearly full, the fullest first (rule R11) */
  fullDataDisks: optional(list(dataDisk, MAX_DATA_DISKS)),
  /** the names of what strains this host (rule V37) */
  strain: optional(list(text(40), 20)),
  /** the lasting load in steps of an eighth, for scores; absent: idle (rule C66) */
  load: optional(object({ cpuMille: integer(0, 1000), memoryMille: integer(0, 1000) })),
  /** true while the proxy of this host does not run as planned */
  proxyFails: optional(flag),
  /** the first reason for `proxyFails`, since the reason may change with each try */
  proxyFault: optional(text(300)),
  /** the image of the last proxy that has served on this host (rule E16) */
  proxyImage: optional(text(500)),
  /** the default image, once this host has pulled it for a proxy that still runs another (rule E9) */
  readyProxyImage: optional(text(500)),
  /** its place among the hosts that have pulled that image; the lowest replaces its proxy (rule E16) */
  proxyTurn: optional(integer(1, MAX_PROXY_TURN)),
  /** a request that the read-only socket has refused, and the services that may have sent it (rule A3) */
  refusedRequest: optional(
    object({ request: text(MAX_REFUSED_REQUEST_LENGTH), services: list(text(100), MAX_REFUSED_SERVICES) }),
  ),
  /** the marks of the access rules that the proxy obeys (rule E18) */
  locks: optional(list(integer(), 5_000)),
  /** the domains in `domainAlarms`; only hosts of 0.8 read this */
  failingDomains: optional(list(text(253), MAX_FAILING_DOMAINS)),
  /** the domains whose latest requests at this host have mostly failed, each with its release */
  domainAlarms: optional(list(domainAlarm, MAX_FAILING_DOMAINS)),
  /**
   * the domains whose requests mostly fail without an alarm, since their stack lacks a task or changes
   * (rule E29)
   */
  excusedDomains: optional(list(text(253), MAX_FAILING_DOMAINS)),
  /** how the releases on trial answer differently at this proxy (rule C59) */
  differences: optional(list(pathDifference, MAX_URL_PATH_REPORTS)),
  /** this proxy's counts of the paths that mostly fail at any proxy while a release is on trial (rule C59) */
  pathReports: optional(list(pathReport, MAX_URL_PATH_REPORTS)),
  /**
   * volumes that this host should have, and lacks: those of stopped services, and those that it had before it
   * joined again
   */
  missingVolumes: optional(list(text(300), 20)),
  /** the images that hosts may be unable to get (rule N30) */
  images: optional(list(imageReport, MAX_IMAGE_REPORTS)),
  /** true if this host has an IPv6 address that clients can reach */
  ipv6: optional(flag),
  /** the address of a NAT router that forwards to this host, from `--public-address` */
  publicAddress: optional(text(15)),
  /** true while no member that was asked can connect to this host (rule V35) */
  noCallBack: optional(flag),
  /**
   * `upTo`: the time of this host's stamps when its clock was set back; `isAgreed`: so were most operator
   * hosts' (rule R18)
   */
  setBack: optional(object({ upTo: integer(), isAgreed: flag })),
});
export type HostBody = ReturnType<typeof parse>;

export const hostKind: RecordKind<HostBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  mayWrite: (id, group, origin) => id === origin && group === 'self',
  affects: (entry, table): RowEntry[] => [
    ...entriesOf(table, 'alert', entry.row.id),
    ...entriesOf(table, 'probe', entry.row.id),
  ],
};
