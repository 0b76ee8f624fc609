/**
 * Derives the specification of a one-off command from its service, without the names and labels by which
 * clients and proxies find the service.
 */

import type { OneOffOverrides } from '../../../protocol/base/contract/run.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  ALLOW_OTHER_WRITERS_LABEL,
  AWAITS_ATTACH_LABEL,
  DATA_FOLDERS_LABEL,
  LABEL_PREFIX,
  ONE_OFF_LABEL,
  PULL_POLICY_LABEL,
  READS_FOLDERS_LABEL,
  SELINUX_LABEL,
  SHARED_FOLDERS_LABEL,
  SHARED_MOUNT_POINTS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';

const MAX_NAME = 63;

/** Common start of the names of all one-off commands of a service. */
export const oneOffPrefix = ({ Name }: ServiceSpec): string => `${Name.slice(0, MAX_NAME - 9)}-run-`;

const nameOf = (variable: string): string => variable.split('=', 1)[0] ?? '';

const withVariables = (held: string[] = [], given: string[]): string[] => {
  const names = new Set(given.map(nameOf));
  return [...held.filter((variable) => !names.has(nameOf(variable))), ...given];
};

const keptLabels = ({ Labels = {} }: ServiceSpec): [string, string][] =>
  Object.entries(Labels).filter(([key]) =>
    [
      STACK_LABEL,
      PULL_POLICY_LABEL,
      SELINUX_LABEL,
      SHARED_FOLDERS_LABEL,
      SHARED_MOUNT_POINTS_LABEL,
      READS_FOLDERS_LABEL,
      DATA_FOLDERS_LABEL,
      ALLOW_OTHER_WRITERS_LABEL,
    ].includes(key),
  );

/** Drops network aliases. Otherwise requests to the service would reach the one-off command. */
const withoutAliases = (networks: unknown): unknown =>
  Array.isArray(networks)
    ? networks.map((network: unknown) =>
        typeof network === 'object' ? { ...network, Aliases: undefined } : network,
      )
    : networks;

/** `mark`: end of the name, different for each command of a service. The `host` in `oneOff` is an id. */
export const oneOffSpec = (service: ServiceSpec, oneOff: OneOffOverrides, mark: string): ServiceSpec => {
  // A caller may read the output from the log, so the engine's own log driver must keep it.
  const { ForceUpdate: _, LogDriver: _driver, Networks, ...task } = service.TaskTemplate;
  const { Hostname: _hostname, Labels = {}, ...container } = task.ContainerSpec;
  const options = Object.entries(Labels).filter(
    ([key]) => key.startsWith(LABEL_PREFIX) && key !== AWAITS_ATTACH_LABEL,
  );
  const { command = [], env = [], entrypoint, workdir, user, host, attach } = oneOff;
  const constraints = task.Placement?.Constraints ?? [];
  return {
    Name: `${oneOffPrefix(service)}${mark}`,
    Labels: { ...Object.fromEntries(keptLabels(service)), [ONE_OFF_LABEL]: service.Name },
    Mode: { Replicated: { Replicas: 1 } },
    ...(service.Networks && { Networks: withoutAliases(service.Networks) as unknown[] }),
    TaskTemplate: {
      ...task,
      ...(Networks !== undefined && { Networks: withoutAliases(Networks) }),
      ...(host !== undefined && {
        Placement: { ...task.Placement, Constraints: [...constraints, `node.id==${host}`] },
      }),
      RestartPolicy: { Condition: 'none' },
      ContainerSpec: {
        ...container,
        // Options without a key of their own in Docker's specification, such as `shoal.privileged`.
        Labels: {
          ...Object.fromEntries(options),
          [ONE_OFF_LABEL]: service.Name,
          ...(attach && { [AWAITS_ATTACH_LABEL]: 'true' }),
        },
        Healthcheck: { Test: ['NONE'] },
        Env: withVariables(container.Env, env),
        // The service's own `tty` would change the bytes, and its `stdin_open` would leave the input open for
        // ever.
        ...(attach && { TTY: attach.tty ?? false, OpenStdin: attach.input ?? false }),
        // Docker's API writes `[""]` for no entrypoint.
        ...(entrypoint && { Command: entrypoint.length > 0 ? entrypoint : [''], Args: undefined }),
        ...(command.length > 0 && { Args: command }),
        ...(workdir !== undefined && { Dir: workdir }),
        ...(user !== undefined && { User: user }),
      },
    },
  };
};
