/** The page of the agent's settings, from the table behind `shoal agent --help`. */

import { AGENT_DEFAULTS, AGENT_FLAGS, envVariableOf } from '../../../agent/startup/settings.ts';
import { RANGE_PREFIX_LIMITS } from '../../../protocol/base/addresses/range.ts';
import { type Blocks, code, fenced, sentence, table } from '../markdown.ts';

type Flag = keyof typeof AGENT_FLAGS;

/** Defaults that the agent works out at its start. */
const FOUND: Partial<Record<Flag, string>> = {
  name: 'the hostname, up to its first dot',
  advertise: 'the address of `--listen`, else the one from which it reaches the other hosts',
  'network-range': 'a private range that overlaps no route of this host',
  mtu: "that of the advertised address's interface",
};

/** Facts that are too long for `--help`. */
const DETAILS: Partial<Record<Flag, string>> = {
  'data-dir': "Whoever can read it has this host's identity and secrets.",
  name: 'Letters, digits and `-`, at most 63 characters.',
  label:
    '`shoal host label` wins over it. Some [labels](labels.md#labels-of-hosts) have a meaning for shoal.',
  listen: 'Docker Swarm uses the default port too: choose another one on a host in a swarm.',
  advertise:
    'A numeric address without a port. See [NAT and VPNs](../guides/firewalls-and-encryption.md#use-a-private-network-or-vpn).',
  seed: 'The default port is that of `--listen`.',
  engine:
    '`process:` runs commands as plain processes, without images; `none` runs no tasks. `tcp://` uses TLS if `DOCKER_CERT_PATH` names a folder with ca.pem, cert.pem and key.pem, or with `DOCKER_TLS_VERIFY` those of `~/.docker`.',
  socket: "Serves [shoal's API](api.md) and the Docker API.",
  http: 'See [Metrics](metrics.md).',
  domain: 'At least two labels.',
  network:
    '`host-gw` uses plain routes between hosts on one link. With `none`, names lead to published ports.',
  'network-range': `A private IPv4 range of /${RANGE_PREFIX_LIMITS.min} to /${RANGE_PREFIX_LIMITS.max}.`,
  mtu: 'The overlay network takes 60 bytes of it, or 50 without encryption. See [MTU](../guides/connect-services.md#change-the-mtu-or-address-range).',
};

/** A test gives this file to the agent's reader. */
export const CONFIG_EXAMPLE = [
  'name: h1',
  'advertise: 10.0.0.5',
  'http: 0.0.0.0:7080',
  'label:',
  '  - zone=fra1',
  '  - disk=ssd',
];

function row(name: Flag): string[] {
  const { help, value } = AGENT_FLAGS[name];
  const fixed: unknown = Reflect.get(AGENT_DEFAULTS, name);
  return [
    code(`--${name} ${value}`),
    code(envVariableOf(name)),
    fixed === undefined ? (FOUND[name] ?? '') : code(String(fixed)),
    `${sentence(help)} ${DETAILS[name] ?? ''}`.trim(),
  ];
}

export const agent = (): Blocks => [
  '# Agent settings',
  '`shoal agent` runs on every host. Each setting is a flag, an environment variable and a key of the config file. ' +
    'Flags win over variables, and variables over the file. The agent reads them at its start.',
  '## Flags and variables',
  table(
    ['flag', 'variable', 'default', 'meaning'],
    (Object.keys(AGENT_FLAGS) as Flag[]).filter((name) => name !== 'help').map(row),
  ),
  'In a variable, commas separate the values of a repeatable flag: `SHOAL_LABEL=zone=fra1,disk=ssd`. ' +
    'Values of a flag replace those of the variable, the file and the default; they are not added.',
  '## Config file',
  '`--config FILE` names a YAML file; without it the agent reads none. The keys are the flags without `--`, except `config`. ' +
    'A repeatable flag accepts a list.',
  fenced('yaml', ...CONFIG_EXAMPLE),
  '## On an installed host',
  'The systemd unit reads `/etc/default/shoal`. Write flags into `SHOAL_FLAGS`, or one variable a line:',
  fenced('sh', 'SHOAL_FLAGS="--advertise 10.0.0.5 --label disk=ssd"', 'SHOAL_LOG_LEVEL=debug'),
  'Then run `systemctl restart shoal`. Containers keep running while the agent restarts.',
  '## Exit codes and log',
  'After a wrong setting or an unknown key, the agent prints one line and exits with code 2, and systemd does not start it again. ' +
    'After other failures it exits with code 1. The log goes to standard output: JSON lines, or plain lines on a terminal.',
];
