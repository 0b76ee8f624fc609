/**
 * Tells the values in a service's settings from the texts that only name a thing. Compose may have put a
 * variable into any value, so its place decides, and never how it looks (rule A5).
 */

import * as labels from './labels.ts';
import { REDACTED_TEXT } from './passwords.ts';
import { IMAGE_LABEL, STACK_LABEL } from './spec.ts';

const UPDATE = ['FailureAction', 'Order'];

/**
 * The keys that name a thing, by the key of the object that has them, in a specification and in Docker's
 * description of a container. Every other text is a value.
 */
const NAMES: Record<string, readonly string[]> = {
  '': ['Name'],
  TaskTemplate: ['Runtime'],
  ContainerSpec: ['Image', 'StopSignal', 'Isolation'],
  Config: ['Image', 'StopSignal'],
  HostConfig: ['NetworkMode', 'Runtime', 'Isolation'],
  Devices: ['PathOnHost', 'PathInContainer', 'CgroupPermissions'],
  Mounts: ['Type', 'Source', 'Target'],
  BindOptions: ['Propagation'],
  VolumeOptions: ['Subpath'],
  DriverConfig: ['Name'],
  LogDriver: ['Name'],
  LogConfig: ['Type'],
  Secrets: ['SecretID', 'SecretName'],
  Configs: ['ConfigID', 'ConfigName'],
  File: ['Name', 'UID', 'GID'],
  Networks: ['Target', 'Aliases'],
  EndpointSpec: ['Mode'],
  Ports: ['Name', 'Protocol', 'PublishMode'],
  RestartPolicy: ['Condition', 'Name'],
  UpdateConfig: UPDATE,
  RollbackConfig: UPDATE,
  Placement: ['Constraints'],
  Spread: ['SpreadDescriptor'],
  Platforms: ['Architecture', 'OS'],
};
/** The object that has these is named after a port. */
const PORT_BINDING = ['HostIp', 'HostPort'];

const OWN_LABELS = new Set<unknown>([...Object.values(labels), IMAGE_LABEL, STACK_LABEL]);

export const isLabelOfShoal = (name: string): boolean => OWN_LABELS.has(name);

/** Those of shoal's labels that hold JSON may have commands and options in it. */
export const isPrivateLabel = (name: string, value: unknown): boolean =>
  !isLabelOfShoal(name) || String(value).includes('{');

function isValue(text: string, path: readonly string[]): boolean {
  const [key = '', parent = ''] = path.toReversed();
  if (parent === 'Labels') return isPrivateLabel(key, text);
  return !(Object.hasOwn(NAMES, parent) ? NAMES[parent]! : PORT_BINDING).includes(key);
}

/** `path` has the keys that lead to the value. Undefined leaves the value out. */
type Replace = (value: string, path: readonly string[]) => string | undefined;

/** Returns a copy of the settings with each value replaced. A variable is given as `NAME=value`. */
export function replaceValues(settings: unknown, replace: Replace, path: readonly string[] = []): unknown {
  if (typeof settings === 'string') return isValue(settings, path) ? replace(settings, path) : settings;
  if (Array.isArray(settings))
    return settings.map((one) => replaceValues(one, replace, path)).filter((one) => one !== undefined);
  if (typeof settings !== 'object' || settings === null) return settings;
  return Object.fromEntries(
    Object.entries(settings).map(([key, one]) => [key, replaceValues(one, replace, [...path, key])]),
  );
}

export const withoutVariableValue = (variable: unknown): string => String(variable).replace(/=.*/s, '=');

export const isVariablePath = (path: readonly string[]): boolean =>
  path.at(-1) === 'Env' && !path.includes('Labels');

/** A replacer for `JSON.stringify` that hides the values in each specification of an answer. */
export const hideSpecValues = (key: string, value: unknown): unknown =>
  key === 'spec'
    ? replaceValues(value, (text, path) =>
        isVariablePath(path) ? withoutVariableValue(text) : REDACTED_TEXT,
      )
    : value;
