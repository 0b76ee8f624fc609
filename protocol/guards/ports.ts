/** Finds a published port that another service has (rule E1). */

import type { PortConfig, ServiceSpec } from '../contract/spec.ts';
import { isOneOff } from '../placement/one-off.ts';
import type { Service } from '../services/read.ts';
import { portsOf } from '../services/read.ts';
import type { State } from '../state.ts';
import { type Change, type Fault, faultsOfEach, untouchedBy } from './change.ts';

/** Two services may share a port only if both use `mode: host`, since placement then keeps them apart. */
const clash = (one: PortConfig, other: PortConfig): boolean =>
  (one.PublishedPort ?? 0) > 0 &&
  one.PublishedPort === other.PublishedPort &&
  (one.Protocol ?? 'tcp') === (other.Protocol ?? 'tcp') &&
  !(one.PublishMode === 'host' && other.PublishMode === 'host');

export function ports(state: State, change: Change): Fault[] {
  const others = untouchedBy(state, change);
  return faultsOfEach(change, (step) => {
    const earlier = change.services.slice(0, change.services.indexOf(step));
    return portsOf(step.spec).flatMap((port) => {
      const hasPort = ({ spec }: { spec: ServiceSpec }): boolean =>
        portsOf(spec).some((one) => clash(one, port));
      const taken = `port ${port.PublishedPort}/${port.Protocol ?? 'tcp'} belongs to service`;
      return [
        ...earlier.filter(hasPort).map(({ spec }) => `${taken} ${spec.Name}: choose another port`),
        ...others.filter(hasPort).map((holder) => `${taken} ${holder.name}${adviceOn(holder, change)}`),
      ];
    });
  });
}

function adviceOn(holder: Service, { stack }: Change): string {
  if (stack && holder.stack === stack && !isOneOff(holder))
    return ', which is no longer in the file: repeat the command with --prune to remove it';
  return ': choose another port';
}
