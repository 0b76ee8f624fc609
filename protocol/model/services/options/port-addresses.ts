import { PORT_ADDRESSES_LABEL } from '../../../base/formats/labels.ts';
import { ShapeError, type Validator } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

/** `127.0.0.1:8080:80/tcp` or `[::1]::80/tcp`. Without a port of the host, the engine chooses one. */
const FORM = /^(?:\[([\da-f:.]+)\]|(\d{1,3}(?:\.\d{1,3}){3})):(\d{0,5}):(\d{1,5}\/(?:tcp|udp))$/i;

const check: Validator<string> = (value, path) => {
  if (typeof value === 'string' && value.split(',').every((one) => FORM.test(one))) return value;
  throw new ShapeError(`${path}: expected ADDRESS:PORT:PORT/tcp, with commas between several`);
};

export const readPortAddresses = (value: string): { address: string; port: string; target: string }[] =>
  value.split(',').map((one) => {
    const [, six, four = '', port = '', target = ''] = FORM.exec(one) ?? [];
    return { address: six ?? four, port, target };
  });

/**
 * Opens published ports at some addresses of the host only. `EndpointSpec.Ports` lists these ports too, and
 * the engine opens none that it does not list.
 */
export const portAddressesOption: SpecOption<string> = {
  key: `TaskTemplate.ContainerSpec.Labels.${PORT_ADDRESSES_LABEL}`,
  check,
  toDocker: (value) => {
    const PortBindings: Record<string, { HostIp: string; HostPort: string }[]> = {};
    for (const { address, port, target } of readPortAddresses(value))
      PortBindings[target] = [...(PortBindings[target] ?? []), { HostIp: address, HostPort: port }];
    return { HostConfig: { PortBindings } };
  },
  name: 'port_address',
  reach: 'named',
};
