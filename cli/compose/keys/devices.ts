/** Reads `devices`, `gpus` and `device_cgroup_rules` of a service, and `devices` below `deploy`. */
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readLabels, readList, readParsed, readText, reject, type Scope } from '../read/values.ts';
import {
  addOption,
  createOption,
  createOptionPath,
  field,
  honoured,
  type Key,
  type Keys,
  readKeys,
} from './key.ts';

interface Device {
  PathOnHost: string;
  PathInContainer: string;
  CgroupPermissions: string;
}

/** A request for devices, such as GPUs, in the form of Docker's API. The engine chooses the devices. */
export interface DeviceRequest {
  Driver: string;
  /** -1: all */
  Count: number;
  DeviceIDs?: string[];
  Capabilities?: string[][];
  Options?: Record<string, string>;
}

const ALL_PERMISSIONS = 'rwm';

const readPermissions = (value: Value, scope: Scope): string | undefined =>
  readParsed(value, scope, 'a combination of r, w and m', (text) =>
    /^[rwm]{1,3}$/.test(text) ? text : undefined,
  );

const LONG_DEVICE_KEYS: Keys<Partial<Device>> = {
  permissions: field('CgroupPermissions', readPermissions),
  source: field('PathOnHost', readText),
  target: field('PathInContainer', readText),
};

/** A name of the Container Device Interface, such as `vendor.com/class=name`. */
const isNamed = (text: string): boolean => /^[\w.-]+\/[\w.-]+=[\w.:-]+$/.test(text);

const readLong = (value: Value, scope: Scope): Device | undefined => {
  const draft: Partial<Device> = {};
  readKeys(LONG_DEVICE_KEYS, value, draft, scope);
  const { PathOnHost, PathInContainer = PathOnHost, CgroupPermissions = ALL_PERMISSIONS } = draft;
  return PathOnHost && PathInContainer
    ? { PathOnHost, PathInContainer, CgroupPermissions }
    : reject(value, scope, 'expected source, the path of the device on the host');
};

const readDevice = (value: Value, scope: Scope): Device | DeviceRequest | undefined => {
  if (value.kind === 'map') return readLong(value, scope);
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  if (isNamed(text)) return { Driver: 'cdi', Count: 0, DeviceIDs: [text] };
  const [PathOnHost = '', second = PathOnHost, last, ...rest] = text.split(':');
  // Two parts may be a path and permissions, as in `/dev/sda:r`.
  const isShort = last === undefined && /^[rwm]{1,3}$/.test(second);
  const PathInContainer = isShort ? PathOnHost : second;
  const CgroupPermissions = last ?? (isShort ? second : ALL_PERMISSIONS);
  const isRight = PathOnHost.startsWith('/') && PathInContainer.startsWith('/') && rest.length === 0;
  return isRight && /^[rwm]{1,3}$/.test(CgroupPermissions)
    ? { PathOnHost, PathInContainer, CgroupPermissions }
    : expected(value, scope, '/DEVICE or /DEVICE:/PATH, optionally with :r');
};

export const SERVICE_DEVICES: Key<ServiceDraft> = honoured((value, draft, scope) => {
  const all = readList(value, scope, 'devices', readDevice) ?? [];
  const plain = all.filter((device) => 'PathOnHost' in device);
  const requests = all.filter((device) => 'Driver' in device);
  if (plain.length > 0) addOption(draft, createOptionPath('HostConfig.Devices'), plain);
  addRequests(draft, requests);
});

/** Appends device requests, since both `gpus` and `devices` may add some. */
function addRequests(draft: Pick<ServiceDraft, 'options'>, requests: DeviceRequest[]): void {
  const held = draft.options?.get(DEVICE_REQUESTS) as DeviceRequest[] | undefined;
  if (requests.length > 0) addOption(draft, DEVICE_REQUESTS, [...(held ?? []), ...requests]);
}
export const DEVICE_REQUESTS = createOptionPath('HostConfig.DeviceRequests');

const ALL = -1;

const readAmount = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a whole number, or all', (text) =>
    text === 'all' ? ALL : /^-?\d{1,9}$/.test(text) ? Number(text) : undefined,
  );

const readTexts = (value: Value, scope: Scope): string[] | undefined =>
  readList(value, scope, 'texts', (item, inner) => readParsed(item, inner, 'text', (text) => text));

interface RequestDraft {
  capabilities?: string[];
  count?: number;
  ids?: string[];
  driver?: string;
  options?: Map<string, string>;
}

const REQUEST_KEYS: Keys<RequestDraft> = {
  capabilities: field('capabilities', readTexts),
  count: field('count', readAmount),
  device_ids: field('ids', readTexts),
  driver: field('driver', readText),
  options: field('options', readLabels),
};

/** `always`: capabilities that are added to each request. */
const readRequests = (value: Value, scope: Scope, always: string[]): DeviceRequest[] =>
  readList(value, scope, 'devices', (item, inner): DeviceRequest | undefined => {
    const draft: RequestDraft = {};
    readKeys(REQUEST_KEYS, item, draft, inner);
    const { capabilities = [], count, ids, driver = '', options } = draft;
    if (count !== undefined && ids)
      return reject(item, inner, 'count and device_ids are mutually exclusive; keep one');
    const all = [...new Set([...capabilities, ...always])];
    if (all.length === 0) return reject(item, inner, 'expected capabilities, such as [gpu]');
    return {
      Driver: driver,
      Count: ids ? 0 : (count ?? ALL),
      ...(ids && { DeviceIDs: ids }),
      Capabilities: [all],
      Options: Object.fromEntries(options ?? []),
    };
  }) ?? [];

export const SERVICE_GPUS: Key<ServiceDraft> = honoured((value, draft, scope) => {
  const isAll = value.kind === 'scalar';
  const word = isAll ? readAmount(value, scope) : undefined;
  const requests = isAll
    ? word === undefined
      ? []
      : [{ Driver: '', Count: word, Capabilities: [['gpu']], Options: {} }]
    : readRequests(value, scope, ['gpu']);
  addRequests(draft, requests);
});

export const readReservedDevices = (value: Value, scope: Scope): DeviceRequest[] =>
  readRequests(value, scope, []);

export const DEVICE_RULES = createOption('HostConfig.DeviceCgroupRules', (value, scope) =>
  readList(value, scope, 'rules', (item, inner) =>
    readParsed(item, inner, "a rule such as 'c 1:3 mr'", (text) =>
      /^[acb] (\d+|\*):(\d+|\*) [rwm]{1,3}$/.test(text) ? text : undefined,
    ),
  ),
);
