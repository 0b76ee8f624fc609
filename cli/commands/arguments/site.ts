/** The flag `--site` of `shoal init`, `shoal join` and `shoal host add`. */
import { InvalidArgumentError, Option } from 'commander';
import { SITE_NAME_PATTERN, SITE_NAME_SYNTAX } from '../../../protocol/base/formats/site-name.ts';

function parseSite(text: string): string {
  if (!SITE_NAME_PATTERN.test(text)) throw new InvalidArgumentError(`Expected ${SITE_NAME_SYNTAX}.`);
  return text;
}

export const siteOption = (): Option =>
  new Option(
    '--site <name>',
    'where the host is, such as home; one site may be behind NAT. Turns encryption on',
  ).argParser(parseSite);
