// Receivers of alerts for tests: an HTTP server and a real mail server, which keep what they get.
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';
import type { AlertItem } from '../protocol/base/contract/notify.ts';

export interface Received {
  method: string;
  path: string;
  headers: IncomingHttpHeaders;
  body: string;
  /** address of the sender */
  peer: string;
  /** `performance.now()` at its arrival */
  at: number;
}

/** The body that a webhook gets, and how it came. */
export interface Hooked extends Pick<Received, 'peer' | 'at'> {
  id: string;
  from: string;
  state: AlertItem['state'];
  title: string;
  alerts: AlertItem[];
}

export type Receiver = Awaited<ReturnType<typeof startReceiver>>;

export async function startReceiver(address = '127.0.0.1', wantedPort = 0) {
  const got: Received[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url: path = '', headers, socket } = request;
    const [peer, body] = [socket.remoteAddress ?? '', await text(request).catch(() => null)];
    if (body === null) return;
    got.push({ method, path, headers, body, peer, at: performance.now() });
    receiver.answer(response);
  });
  await once(server.listen(wantedPort, address), 'listening');
  const { port } = server.address() as AddressInfo;
  const receiver = {
    url: `http://${address}:${port}`,
    got,
    answer: (response: ServerResponse): unknown => response.end('ok'),
    hooked: (path: string): Hooked[] =>
      got.filter((one) => one.path === path).map(({ body, peer, at }) => ({ ...JSON.parse(body), peer, at })),
    close: () => server.close().closeAllConnections(),
    reopen: () => once(server.listen(port, address), 'listening'),
  };
  return receiver;
}

/** Lists the messages that say that this host has failed, or that this is over. */
export const aboutLossOf = (host: string, messages: Hooked[], state?: AlertItem['state']): Hooked[] =>
  messages.filter(({ alerts }) =>
    alerts.some(
      (item) =>
        item.key.startsWith('host:') && item.subject?.name === host && item.state === (state ?? item.state),
    ),
  );

export const MAIL_LOGIN = { user: 'ann@example.test', password: 'p@ss/w:rd#1' };

export interface Mail {
  from: string;
  to: string[];
  isEncrypted: boolean;
  /** with unfolded lines */
  head: string;
  body: string;
}

/**
 * Takes `MAIL_LOGIN`, and all recipients but those named `nobody`. Without a certificate it offers no
 * STARTTLS.
 */
export async function startMailServer(options: SMTPServerOptions = {}, address = '127.0.0.1') {
  const got: Mail[] = [];
  const logins: string[] = [];
  const server = new SMTPServer({
    disabledCommands: options.cert ? [] : ['STARTTLS'],
    authOptional: true,
    allowInsecureAuth: true,
    disableReverseLookup: true,
    closeTimeout: 100,
    onAuth({ username = '', password }, _, done) {
      logins.push(username);
      if (username === MAIL_LOGIN.user && password === MAIL_LOGIN.password) done(null, { user: username });
      else done(new Error(`${password} is wrong`));
    },
    onRcptTo: ({ address }, _, done) =>
      done(address.startsWith('nobody@') ? new Error(`no ${address}`) : undefined),
    async onData(stream, { envelope, secure }, done) {
      const [head = '', ...body] = (await text(stream)).split('\r\n\r\n');
      got.push({
        from: envelope.mailFrom ? envelope.mailFrom.address : '',
        to: envelope.rcptTo.map((one) => one.address),
        isEncrypted: secure,
        head: head.replace(/\r\n[ \t]+/g, ' '),
        body: body.join('\r\n\r\n').replaceAll('=\r\n', ''),
      });
      done();
    },
    ...options,
  });
  server.on('error', () => undefined);
  const listener = server.listen(0, address);
  await once(listener, 'listening');
  const place = `${address}:${(listener.address() as AddressInfo).port}`;
  const login = `${encodeURIComponent(MAIL_LOGIN.user)}:${encodeURIComponent(MAIL_LOGIN.password)}`;
  return { got, logins, place, withLogin: `${login}@${place}`, close: () => server.close() };
}
