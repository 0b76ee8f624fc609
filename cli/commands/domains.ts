/** `shoal domains [ls|set|cert|retry]`: shows the domains, and says where their certificates come from. */

import { resolve } from 'node:path';
import type { IngressSettings } from '../../protocol/base/contract/domains.ts';
import { ACME_DIRECTORIES, DEFAULT_PROXY_IMAGE } from '../../protocol/base/formats/domains.ts';
import { familiarImageName } from '../../protocol/base/formats/image-name.ts';
import { normalizeDomain } from '../../protocol/base/formats/route.ts';
import { badRequest, UsageError } from '../base/failure.ts';
import { tree } from '../base/output/output.ts';
import { readTextFile, TextFileError } from '../base/text/text-file.ts';
import { type Context, show } from '../connection/context.ts';
import { confirmSelfSigned } from '../follow/domains/self-signed.ts';
import { certificateText, domainTable } from '../follow/domains/table.ts';
import { untilServed } from '../follow/domains/wait.ts';
import { type WaitOptions, withWaitOptions } from '../follow/wait/settle.ts';
import { withInspect } from './arguments/inspect.ts';
import type { CommandModule } from './command.ts';
import { defineZone } from './zones.ts';

type Flags = Partial<Record<Exclude<keyof IngressSettings, 'keptHeaders'> | 'keepHeaders', string>>;

const list = async (context: Context): Promise<void> =>
  show(context, await context.call('GET /domains', {}), (domains) =>
    domains.length > 0
      ? domainTable(domains, context.style)
      : 'no domains: add one with `shoal domain add SERVICE NAME`',
  );

const readPem = ({ io }: Context, file: string): string => {
  try {
    return readTextFile(resolve(io.cwd, file));
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const advice = error.line === 0 ? '' : ', or convert it with openssl if it is not in PEM format';
    throw badRequest(`${file}: ${error.message}${advice}`);
  }
};

const directoryOf = (written: string): string => {
  const url = Object.entries(ACME_DIRECTORIES).find(([name]) => name === written)?.[1] ?? written;
  if (URL.parse(url)?.protocol === 'https:') return url;
  throw new UsageError(
    `--authority ${written}: use letsencrypt, staging, or the https:// address of an ACME directory`,
  );
};

/** Matches Caddy's images without a full version, such as `caddy` and `caddy:2.11-alpine`. */
const MOVING_TAG = /^caddy(:(?!\d+\.\d+\.\d+)[\w.-]+)?$/;

/** Let's Encrypt refuses a new account whose contact is at one of these domains. */
const EXAMPLE_ADDRESS = /@example\.(com|net|org)$/i;

/** `shoal status` advises a newer image, and an application would lose these headers without any error. */
const DROPPED_HEADERS =
  'note: current versions of Caddy drop request headers that have _ or . in their names. If your clients send any, list them: `shoal domain set --keep-headers NAME,NAME`';

const wordsIn = (list: string): string[] => list.match(/[^\s,]+/g) ?? [];

const set = async (context: Context, flags: Flags): Promise<void> => {
  const { authority, root, email, image, trustedProxies, keepHeaders } = flags;
  const body = {
    ...(authority !== undefined && { authority: directoryOf(authority) }),
    ...(root !== undefined && { root: root === '' ? null : readPem(context, root) }),
    ...(email !== undefined && { email: email || null }),
    ...(image !== undefined && { image }),
    ...(trustedProxies !== undefined && { trustedProxies: wordsIn(trustedProxies) }),
    ...(keepHeaders !== undefined && { keptHeaders: wordsIn(keepHeaders) }),
  };
  const answer = await (Object.keys(body).length > 0
    ? context.call('POST /domain-settings', { body })
    : context.call('GET /domain-settings', {}));
  show(context, answer, (now) =>
    tree({
      ...now,
      root: now.root ? 'your own' : 'the default root certificates',
      email: now.email ?? 'none',
    }),
  );
  if (email && EXAMPLE_ADDRESS.test(email))
    context.tell(`note: Let's Encrypt rejects the address ${email}: use one of your own, or --email ''`);
  if (image !== undefined && image !== 'default' && MOVING_TAG.test(familiarImageName(image)))
    context.tell(
      `note: the tag of ${image} can change, so hosts may run different versions: use a full version, such as ${DEFAULT_PROXY_IMAGE}`,
    );
  if (image !== undefined && !answer.data.keptHeaders?.length) context.tell(DROPPED_HEADERS);
};

const cert = async (
  context: Context,
  name: string,
  [chain, key = chain]: (string | undefined)[],
  isRemoval: boolean,
) => {
  if (isRemoval && chain === undefined) {
    const answer = await context.call('DELETE /files/:kind/:name', { params: { kind: 'certificate', name } });
    return show(context, answer, () => `removed the certificate of ${name}`);
  }
  if (isRemoval || chain === undefined || key === undefined)
    throw new UsageError('specify the files of the certificate and its key, or use --rm without files');
  const body = { chain: readPem(context, chain), key: readPem(context, key) };
  await confirmSelfSigned(context, name, body.chain);
  const answer = await context.call('POST /domains/:name/certificate', { params: { name }, body });
  show(context, answer, (stored) => `certificate of ${name}: ${certificateText(stored)}`);
};

const retry = async (context: Context, name: string, waitOptions: WaitOptions): Promise<number> => {
  const answer = await context.call('POST /domains/:name/retry', { params: { name } });
  return untilServed(
    context,
    { answer, text: `the certificate of ${name} is being ordered again`, replaces: answer.data.replaces },
    [name],
    waitOptions,
  );
};

export const examples: CommandModule['examples'] = [
  ['shoal domain ls', 'list each domain with its service, its certificate and any problems'],
  ['shoal domain set --authority staging', "practise with Let's Encrypt's test server"],
  ['shoal domain cert example.com chain.pem key.pem', 'use a certificate of your own'],
  ['shoal domain retry example.com', 'order or renew the certificate now'],
  ['shoal domain zone add example.com --cloudflare token.txt', 'let shoal manage the DNS records'],
  [
    'shoal domain set --trusted-proxies cloudflare',
    "pass the client's real IP address to tasks when behind Cloudflare",
  ],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls', { isDefault: true })
    .description('list the domains')
    .action(() => act(list));
  withInspect(command, act, 'domain', (context) => context.call('GET /domains', {}));
  command
    .command('set')
    .description('change the settings for all domains; without flags, show them')
    .option('--authority <url>', 'the CA: letsencrypt, staging, or the URL of an ACME directory')
    .option('--root <file>', 'root certificate for verifying the HTTPS connection to the CA')
    .option(
      '--email <address>',
      "contact address, for a CA that needs one; Let's Encrypt sends no expiry mails",
    )
    .option(
      '--image <image>',
      'image of the proxy, with Caddy 2.6 or newer; `default` follows the releases of shoal',
    )
    .option(
      '--trusted-proxies <list>',
      "the CDN or load balancer in front of the hosts: addresses, CIDR ranges, `cloudflare` or `private`, comma-separated; '' for none",
    )
    .option(
      '--keep-headers <list>',
      "request headers with _ or . in their names that the proxy must not drop, comma-separated; '' for none",
    )
    .action((flags: Flags) => act((context) => set(context, flags)));
  command
    .command('cert')
    .description('store a certificate of your own, or remove the certificate of a domain')
    .argument('<domain>', "a domain, or '*.example.com' for a wildcard certificate")
    .argument('[chain]', 'PEM file with the certificate and its chain')
    .argument('[key]', 'file with its private key (default: the same file)')
    .option('--rm', 'remove the certificate; shoal then orders a new one')
    .action(
      (name: string, chain: string | undefined, key: string | undefined, { rm = false }: { rm?: boolean }) =>
        act((context) => cert(context, normalizeDomain(name), [chain, key], rm)),
    );
  defineZone(command.command('zone'), act);
  withWaitOptions(command.command('retry').description('order or renew a certificate now'))
    .argument('<domain>', "a domain; Let's Encrypt issues at most five certificates a week for it")
    .action((name: string, waitOptions: WaitOptions) =>
      act((context) => retry(context, normalizeDomain(name), waitOptions)),
    );
};
