/** The flag `--public-address` of `shoal init` and `shoal join`. */
import { isIPv4 } from 'node:net';
import { InvalidArgumentError, Option } from 'commander';

const parseAddress = (text: string): string => {
  if (!isIPv4(text))
    throw new InvalidArgumentError('Expected an IPv4 address without a port, such as 203.0.113.7.');
  return text;
};

export const publicAddressOption = (): Option =>
  new Option(
    '--public-address <address>',
    "this host's public address, if it is behind NAT; used when the other hosts have public addresses",
  ).argParser(parseAddress);
