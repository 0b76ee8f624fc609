/** Parses and checks an alert target that an operator has given. No error message repeats the address. */
import type { AlertTarget, AlertTargetKind } from '../../../protocol/base/contract/notify.ts';

const WATCHER_MS = 60_000;
/** Only the address itself, so that no name, list or line break gets into a header. */
const MAIL_ADDRESS = /^[\w.!#$%&'*+/=?^`{|}~-]+@[a-z\d]([a-z\d.-]*[a-z\d])?$/i;

const KINDS: [place: RegExp, kind: AlertTargetKind][] = [
  [/^hooks\.slack\.com\//, 'slack'],
  [/^(\w+\.)?discord(app)?\.com\//, 'discord'],
  [/^ntfy\./, 'ntfy'],
  [/^hc-ping\.com\//, 'watcher'],
];

type Given = Omit<AlertTarget, 'kind' | 'requiresTls'> & { kind?: AlertTargetKind | undefined };

const isMail = ({ protocol }: URL): boolean => protocol === 'smtp:' || protocol === 'smtps:';

const saysNothingOfTls = ({ protocol, username, search }: URL): boolean =>
  protocol === 'smtp:' && !username && !search;

/** True for a target of 0.8, whose server may never have offered STARTTLS. */
export const isTargetWithoutTlsChoice = ({ url, requiresTls }: AlertTarget): boolean =>
  !requiresTls && saysNothingOfTls(new URL(url));

function kindOf(url: URL, { everyMs }: Given): AlertTargetKind {
  if (isMail(url)) return 'mail';
  const known = KINDS.find(([place]) => place.test(`${url.hostname}/`))?.[1];
  return known ?? (everyMs === undefined ? 'webhook' : 'watcher');
}

/** Returns the target, or one line that says what is wrong. */
export function parseAlertTarget(given: Given): AlertTarget | { why: string } {
  const url = /[\s\p{Cc}]/u.test(given.url) ? null : URL.parse(given.url);
  if (!url?.hostname || !(isMail(url) || ['http:', 'https:'].includes(url.protocol)))
    return {
      why: `the address is not a URL that begins with https://, http://, smtp:// or smtps://; ${ENCODE}`,
    };
  const { kind = kindOf(url, given), to, from = to?.[0], everyMs } = given;
  const why = loginFault(url) ?? (kind === 'mail' ? mailFault(url, given) : httpFault(url, kind, given));
  if (why) return { why };
  if (kind === 'watcher') return { kind, url: url.href, everyMs: everyMs ?? WATCHER_MS };
  if (everyMs !== undefined)
    return { why: `--every applies only to --kind watcher, and this target is of kind ${kind}` };
  if (kind !== 'mail') return { kind, url: url.href };
  return { kind, url: url.href, to: [...new Set(to)], from, requiresTls: saysNothingOfTls(url) || undefined };
}

const ENCODE = 'in a user name or password write / ? # % and a space as %2F %3F %23 %25 %20';

function loginFault({ username, password }: URL): string | null {
  try {
    decodeURIComponent(`${username}:${password}`);
    return null;
  } catch {
    return `the login in the address has a % that is not a valid escape: ${ENCODE}`;
  }
}

function httpFault(url: URL, kind: AlertTargetKind, { to, from }: Given): string | null {
  if (isMail(url)) return `a target of kind ${kind} needs an address that begins with https:// or http://`;
  if (to || from !== undefined)
    return '--to and --from are only for mail, whose address begins with smtp:// or smtps://';
  if (kind === 'ntfy' && url.pathname === '/') return 'the address has no topic: write https://SERVER/TOPIC';
  return null;
}

function mailFault(url: URL, { to = [], from }: Given): string | null {
  const isPlain = url.protocol === 'smtp:' && url.search === '?tls=off';
  if (!isMail(url) || url.pathname.length > 1 || url.hash || (url.search && !isPlain))
    return `write the mail server as smtps://USER:PASSWORD@SERVER:PORT, or with smtp:// and optionally ?tls=off; ${ENCODE}`;
  if (!url.username !== !url.password)
    return 'give the mail server both a user name and a password, or neither';
  if (to.length === 0) return 'mail needs a recipient: add --to NAME@DOMAIN';
  if (!to.every((one) => MAIL_ADDRESS.test(one)))
    return '--to: write one address as NAME@DOMAIN, and repeat --to for more';
  return from === undefined || MAIL_ADDRESS.test(from) ? null : '--from: write one address as NAME@DOMAIN';
}

/** Returns warnings about a target: a loopback address, or no encryption. */
export function alertTargetWarnings({ url: address }: AlertTarget): string[] {
  const url = new URL(address);
  const isLocal = /^(localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname);
  const isPlain = url.protocol === 'http:' || (isMail(url) && url.search !== '');
  if (isLocal)
    return [
      'this is a loopback address, and any operator host may send the alerts: each host would send them to itself',
    ];
  return isPlain ? ['the messages, and any token or password in the address, travel unencrypted'] : [];
}
