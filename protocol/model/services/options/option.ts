import type { ContainerOptions, HostRequirement } from '../../../base/engine.ts';
import type { Validator } from '../../../base/wire/shape.ts';

/**
 * The reach of a setting. A deployer may change a `stack` setting, must leave a `mesh` setting as it is, and
 * may not change a service with a `host` setting (rule A7).
 */
export type SettingPrivilege = 'stack' | 'mesh' | 'host';

/** A key of the specification that shoal passes to the engine. */
export interface SpecOption<T> {
  /** path of the key in Docker's ServiceSpec */
  key: string;
  /** refuses wrong values, and drops keys of objects that `toDocker` does not read */
  check: Validator<T>;
  /** returns the part of Docker's container-create body that this value stands for */
  toDocker(value: T): ContainerOptions;
  /** what refusals call it, usually its key in compose files; absent: the last part of `key` */
  name?: string;
  /** host requirements for this value; a host that does not meet them does not bid */
  requirements?(value: T): HostRequirement[];
  /**
   * Absent: `host`. `named`: the reach depends on the things that the value names, which
   * `protocol/control/users/` checks.
   */
  reach?: SettingPrivilege | 'named' | { of(value: T): SettingPrivilege };
}
