/** Sends a message as a mail of plain text. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectByTls } from 'node:tls';
import { createTransport } from 'nodemailer';
import type { AlertMessage, AlertTarget } from '../../../protocol/base/contract/notify.ts';
import { settledWithin, withTimeout } from '../../base/waiting.ts';
import { ALERT_DIAL_OPTIONS } from './connect.ts';
import { AlertRefused } from './fault.ts';
import { isTargetWithoutTlsChoice } from './target.ts';
import { alertTitle, longAlertBody } from './text.ts';

const CONNECT_MS = 10_000;
const NO_CONNECTION = `no connection within ${CONNECT_MS / 1000} s: cloud providers often block ports 25 and 465, so try smtp:// with port 587`;

const NO_TLS =
  'its server does not offer working STARTTLS: use smtps://, or add ?tls=off to send in plain text';

type Content = { subject: string; text: string; id: string };

const NOTICE = {
  subject: 'There is an alert',
  text: `Run \`shoal alerts\` to see it. This target gets no details, because ${NO_TLS}`,
};

/**
 * Returns a warning if the server has refused some recipients. Another try would repeat the mail for the
 * others. A target of 0.8 may have worked without STARTTLS, so it gets a notice instead of falling silent.
 */
export async function sendAlertMail(
  target: AlertTarget,
  message: AlertMessage,
  signal: AbortSignal,
): Promise<string | null> {
  const id = createHash('sha256').update(`${message.id} ${message.at}`).digest('hex').slice(0, 32);
  try {
    return await sendMail(target, { id, subject: alertTitle(message), text: longAlertBody(message) }, signal);
  } catch (error) {
    const lacksTls = error instanceof AlertRefused && error.cause === 'ETLS';
    if (!lacksTls || !isTargetWithoutTlsChoice(target)) throw error;
    await sendMail({ ...target, url: `${target.url}?tls=off` }, { ...NOTICE, id }, signal);
    return `it only gets notices without details, because ${NO_TLS}`;
  }
}

async function sendMail(
  { url: address, to = [], from = '' }: AlertTarget,
  content: Content,
  signal: AbortSignal,
): Promise<string | null> {
  const url = new URL(address);
  const [secure, ignoreTLS] = [url.protocol === 'smtps:', url.searchParams.get('tls') === 'off'];
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const place = { ...ALERT_DIAL_OPTIONS, host, port: Number(url.port) || (secure ? 465 : 587) };
  const auth = url.username && {
    user: decodeURIComponent(url.username),
    pass: decodeURIComponent(url.password),
  };
  // nodemailer has timeouts only for single steps. With a socket of shoal's own, the signal ends the whole
  // try.
  const connection: Socket = secure
    ? connectByTls({ ...place, ...(!isIP(host) && { servername: host }) })
    : connect(place);
  try {
    connection.on('error', () => undefined);
    const connected = once(connection, secure ? 'secureConnect' : 'connect', { signal });
    if (!(await settledWithin(connected, CONNECT_MS))) throw new AlertRefused(NO_CONNECTION);
    await connected;
    const isPrivate = !!auth || !isOnThisMachine(connection);
    const security = { secure, secured: secure, ignoreTLS, requireTLS: isPrivate && !ignoreTLS };
    // Relays refuse the default greeting of a host whose name has no dot.
    const name = from.split('@').at(-1);
    const sent = createTransport({
      connection,
      name,
      host,
      port: place.port,
      ...security,
      ...(auth && { auth }),
    })
      .sendMail(mailOf(content, from, to))
      .catch((error: unknown) => Promise.reject(refusalOf(error) ?? error));
    const { rejected = [] } = await withTimeout(sent, signal);
    return rejected.length > 0 ? `its server rejected ${rejected.length} of ${to.length} recipients` : null;
  } finally {
    connection.destroy();
  }
}

const isOnThisMachine = ({ remoteAddress = '', localAddress }: Socket): boolean =>
  remoteAddress === localAddress || remoteAddress.startsWith('127.');

const mailOf = ({ subject, text, id }: Content, from: string, to: string[]) => ({
  from: { name: 'shoal', address: from },
  to: to.map((address) => ({ name: '', address })),
  subject: `[shoal] ${subject}`,
  text,
  messageId: `<${id}@${from.split('@').at(-1)}>`,
  headers: { 'Auto-Submitted': 'auto-generated' },
});

const REFUSED: Record<string, string> = {
  EAUTH: 'its server rejected the user name or password',
  EENVELOPE: 'its server rejected the sender or all recipients',
  EMESSAGE: 'its server rejected the mail',
  ETLS: NO_TLS,
};

/** nodemailer replaces the code of a socket's error, so only the text tells of a certificate. */
function refusalOf(error: unknown): AlertRefused | null {
  const { code, responseCode, message } = Object(error);
  if (['ESOCKET', 'ETLS'].includes(code) && /certificate/i.test(message))
    return new AlertRefused(
      'the certificate of its server is not valid: give the agents its CA with NODE_EXTRA_CA_CERTS, or add ?tls=off to send in plain text',
    );
  const hasCode = Number.isInteger(responseCode);
  const words = REFUSED[code] ?? (hasCode ? 'its server refused the connection' : undefined);
  if (!words) return null;
  const text = hasCode ? `${words} (SMTP ${responseCode})` : words;
  return Object.assign(new AlertRefused(text, 0, code === 'EMESSAGE' && responseCode >= 500), {
    cause: code,
  });
}
