/** Each sender of alerts before a receiver on loopback: the form, the limits, users' text, and faults. */

import { Socket } from 'node:net';
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { deliverAlert } from '../../agent/drivers/notify/deliver.ts';
import { parseAlertTarget } from '../../agent/drivers/notify/target.ts';
import type {
  AlertItem,
  AlertMessage,
  AlertTarget,
  AlertTargetKind,
} from '../../protocol/base/contract/notify.ts';
import { MAIL_LOGIN, type Receiver, startMailServer, startReceiver } from '../receivers.ts';

const NASTY =
  '"}\r\nBcc: eve@example.test\r\n.\r\n@everyone <!channel> <@U1> [a](http://b.test) *ü🐟* =?utf-8?q?x?=';
const LOSS: AlertItem = {
  state: 'firing',
  key: 'host:1',
  kind: 'host-failed',
  severity: 'critical',
  subject: { type: 'host', name: 'h2' },
  text: 'h2 has failed',
  cause: 'it sends no heartbeats',
  done: 'its task is running on another host',
  command: 'shoal events --host h2',
};
const WORDS = `Critical: h2 has failed
Cause: it sends no heartbeats
Done: its task is running on another host
See: shoal events --host h2

Sent by h1 at 2026-01-31 12:00:00 UTC`;

const messageOf = (...items: AlertItem[]): AlertMessage => ({
  id: 'a-1',
  at: Date.UTC(2026, 0, 31, 12),
  from: 'h1',
  items,
});
const nasty = messageOf({ ...LOSS, text: NASTY, cause: NASTY });

let receiver: Receiver;
beforeEach(async () => {
  receiver = await startReceiver();
});
afterEach(() => receiver.close());

async function sent(kind: AlertTargetKind, message: AlertMessage) {
  expect(await deliverAlert({ kind, url: `${receiver.url}/hush` }, message)).toEqual({ ok: true });
  return receiver.got.at(-1)!;
}

const TEXTS = {
  ntfy: (body: string): string => body,
  slack: (body: string): string => JSON.parse(body).text,
  discord: (body: string): string => JSON.parse(body).content,
};

it.each(['ntfy', 'slack', 'discord'] as const)(
  '%s gets the cause, what was done and the command',
  async (kind) => {
    expect(TEXTS[kind]((await sent(kind, messageOf(LOSS))).body)).toBe(WORDS);
  },
);

it.each([
  ['ntfy', 4096, (text: string) => Buffer.byteLength(text)],
  ['slack', 4000, (text: string) => text.length],
  ['discord', 2000, (text: string) => text.length],
] as const)(
  '%s gets at most %i, with the cause of the incident and a count of the rest',
  async (kind, most, size) => {
    const long = { ...LOSS, text: '🐟<*'.repeat(900), cause: '&_'.repeat(9000) };
    for (const message of [messageOf(long), messageOf(LOSS, ...Array(500).fill(long))]) {
      const text = TEXTS[kind]((await sent(kind, message)).body);
      expect(size(text)).toBeLessThanOrEqual(most);
      expect(text.isWellFormed()).toBe(true);
      expect(text).toMatch(
        message.items.length > 1 ? /^Critical: h2.*\nCause: it[\s\S]*And \d+ more/ : /^Critical: 🐟/,
      );
    }
  },
);

describe("users' text stays text", () => {
  it('in the JSON of a webhook', async () => {
    const { body, headers } = await sent('webhook', nasty);
    expect(JSON.parse(body)).toMatchObject({ id: 'a-1', from: 'h1', state: 'firing', alerts: nasty.items });
    expect(headers).toMatchObject({ 'idempotency-key': 'a-1', 'content-type': 'application/json' });
  });

  it('in the headers of ntfy', async () => {
    const { headers } = await sent('ntfy', nasty);
    expect(headers).not.toHaveProperty('bcc');
    expect(headers['priority']).toBe('high');
    const [, title = ''] = /^=\?UTF-8\?B\?(.*)\?=$/.exec(String(headers['title'])) ?? [];
    expect(Buffer.from(title, 'base64').toString()).toMatch(/^Critical: "} Bcc: eve.*ü🐟\* = \?utf/);
  });

  it('in Slack and Discord, and mentions nobody', async () => {
    const slack = JSON.parse((await sent('slack', nasty)).body);
    expect(slack.mrkdwn).toBe(false);
    expect(slack.text).not.toMatch(/[<>]|@everyone/);
    const discord = JSON.parse((await sent('discord', nasty)).body);
    expect(discord.allowed_mentions).toEqual({ parse: [] });
    expect(discord.content).not.toMatch(/(?<!\\)[<[*]|@everyone/);
  });
});

it('a watcher gets a GET, and a login in the address becomes a header', async () => {
  const url = receiver.url.replace('//', '//:tk%2F1@');
  expect(await deliverAlert({ kind: 'watcher', url }, messageOf())).toEqual({ ok: true });
  expect(receiver.got).toMatchObject([
    { method: 'GET', headers: { authorization: `Basic ${btoa(':tk/1')}` } },
  ]);
});

describe('a fault is told without the address', () => {
  const tried = (url = receiver.url, stop?: AbortSignal) =>
    deliverAlert({ kind: 'slack', url: `${url}/hush` }, nasty, stop);

  it.each([
    [404, {}, { error: 'its server answered 404 Not Found: check the address and its token' }],
    [429, { 'retry-after': '7' }, { error: 'its server answered 429 Too Many Requests', retryAfterMs: 7000 }],
    [302, { location: '/other' }, { error: expect.stringContaining('does not follow redirects') }],
  ])('for the status %i', async (status, headers, told) => {
    receiver.answer = (response) => response.writeHead(status, 'hush', headers).end('no /hush');
    expect(await tried()).toEqual({ ok: false, ...told });
    expect(receiver.got).toHaveLength(1);
  });

  it('for a wrong scheme, a receiver that hangs, and one that is down', async () => {
    expect(await tried(receiver.url.replace('http', 'https'))).toMatchObject({
      error: expect.stringContaining('TLS handshake'),
    });
    const stop = new AbortController();
    receiver.answer = () => stop.abort();
    expect(await tried(receiver.url, stop.signal)).toMatchObject({ ok: false });
    receiver.close();
    expect(await tried()).toEqual({ ok: false, error: 'its server refused the connection' });
  });
});

it('a receiver that refuses a text gets its title alone', async () => {
  receiver.answer = (response) => response.writeHead(receiver.got.length > 1 ? 200 : 413).end();
  const { body } = await sent('ntfy', messageOf(LOSS, LOSS));
  expect(body).toMatch(/^Critical: h2 has failed\nDone: the target rejected the full message/);
});

describe('mail', async () => {
  const server = await startMailServer();
  afterAll(server.close);
  const mail = (url: string, to = ['ops@example.test'], message = messageOf(LOSS)) =>
    deliverAlert({ kind: 'mail', url, to, from: 'shoal@example.test' }, message);

  it("has one subject and only the given recipients, whatever users' text says", async () => {
    expect(
      await mail(`smtp://${server.withLogin}?tls=off`, ['a@example.test', 'b@example.test'], nasty),
    ).toEqual({ ok: true });
    const { head, body, ...envelope } = server.got.at(-1)!;
    expect(envelope).toMatchObject({ from: 'shoal@example.test', to: ['a@example.test', 'b@example.test'] });
    expect(head).not.toMatch(/^Bcc/im);
    expect(head).toMatch(/^Content-Type: text\/plain/m);
    expect(body).toContain('Sent by h1');
  });

  it('needs no login, and has the same Message-ID when it is sent again', async () => {
    for (const _ of [1, 2]) expect(await mail(`smtp://${server.place}`)).toEqual({ ok: true });
    const [first, second] = server.got.slice(-2).map(({ head }) => /^Message-ID: (.+)/m.exec(head)![1]);
    expect(first).toBe(second);
    expect(server.got.at(-1)?.head).toMatch(/^Subject: \[shoal\] Critical: h2 has failed/m);
    expect(server.got.at(-1)?.body.trim()).toBe(WORDS.replaceAll('\n', '\r\n'));
  });

  it('sends no password to a server without TLS', async () => {
    server.logins.length = 0;
    expect(await mail(`smtp://${server.withLogin}`)).toMatchObject({
      error: expect.stringContaining('does not offer working STARTTLS'),
    });
    expect(server.logins).toEqual([]);
  });

  it('crosses the network in plain text only with ?tls=off, and a target of 0.8 only hears that there is news', async () => {
    const url = `smtp://${server.place}`;
    const added = (url: string) =>
      deliverAlert(parseAlertTarget({ url, to: ['ops@example.test'] }) as AlertTarget, messageOf(LOSS));
    expect(await added(url)).toEqual({ ok: true });
    // The server on loopback now passes for another machine.
    const peer = vi.spyOn(Object(Socket.prototype), '_getpeername').mockReturnValue({ address: '192.0.2.1' });
    onTestFinished(() => peer.mockRestore());
    server.got.length = 0;
    expect(await added(url)).toMatchObject({ error: expect.stringContaining('add ?tls=off') });
    expect(server.got).toEqual([]);
    expect(await added(`${url}?tls=off`)).toEqual({ ok: true });
    expect(server.got.pop()?.body).toContain('h2');
    expect(await mail(url)).toEqual({ ok: true, warning: expect.stringContaining('STARTTLS') });
    const [{ head, body }] = server.got as [(typeof server.got)[0]];
    expect(body).toContain('shoal alerts');
    expect(`${/^Subject: .*/m.exec(head)} ${body}`).not.toMatch(/h1|h2/);
  });

  it('greets with the domain of its sender, and tells the code of a refusal', async () => {
    const strict = await startMailServer({
      onMailFrom: (_from, { hostNameAppearsAs }, done) =>
        done(hostNameAppearsAs === 'example.test' ? undefined : new Error('who?')),
    });
    const busy = await startMailServer({
      onConnect: (_session, done) => done(Object.assign(new Error('later'), { responseCode: 421 })),
    });
    expect(await mail(`smtp://${strict.place}`)).toEqual({ ok: true });
    expect(await mail(`smtp://${busy.place}`)).toMatchObject({ error: expect.stringContaining('SMTP 421') });
    for (const one of [strict, busy]) one.close();
  });

  it('waits for a server that takes 11 s to confirm', { timeout: 60_000 }, async () => {
    const slow = await startMailServer({
      onData: (stream, _session, done) => void stream.resume().on('end', () => setTimeout(done, 11_000)),
    });
    expect(await mail(`smtp://${slow.place}`)).toEqual({ ok: true });
    slow.close();
  });

  it('gives up on a server that hangs', async () => {
    const stop = new AbortController();
    const hanging = await startMailServer({ onMailFrom: () => stop.abort() });
    const target = {
      kind: 'mail' as const,
      url: `smtp://${hanging.place}`,
      to: ['a@example.test'],
      from: 'a@example.test',
    };
    expect(await deliverAlert(target, nasty, stop.signal)).toMatchObject({ ok: false });
    hanging.close();
  });

  it('tells of a wrong password and of refused recipients, and repeats neither', async () => {
    expect(await mail(`smtp://${encodeURIComponent(MAIL_LOGIN.user)}:hush@${server.place}?tls=off`)).toEqual({
      ok: false,
      error: 'its server rejected the user name or password (SMTP 535)',
    });
    expect(await mail(`smtp://${server.place}`, ['nobody@example.test'])).toEqual({
      ok: false,
      error: 'its server rejected the sender or all recipients (SMTP 550)',
    });
    expect(await mail(`smtp://${server.place}`, ['nobody@example.test', 'a@example.test'])).toEqual({
      ok: true,
      warning: 'its server rejected 1 of 2 recipients',
    });
  });
});

it.each([
  ['https://hooks.slack.com/services/T/B/x', 'slack'],
  ['https://discord.com/api/webhooks/1/x', 'discord'],
  ['https://ntfy.example.test/topic', 'ntfy'],
  ['https://hc-ping.com/x', 'watcher'],
  ['https://hooks.slack.com.example.test/x', 'webhook'],
])('%s is of kind %s', (url, kind) => {
  expect(parseAlertTarget({ url })).toMatchObject({ kind, url });
});

it('gives the command of a fix a line of its own, and names it once', async () => {
  const command = 'shoal failover shop';
  const fixes = [
    { command: null, does: 'bring h2 back', loses: null },
    { command, does: 'fails over', loses: 'the last 5 s of writes' },
  ];
  const item = {
    key: 'k',
    kind: 'waits-for-data',
    state: 'firing',
    text: 't',
    cause: null,
    done: null,
  } as const;
  const { body } = await sent('webhook', {
    id: '1',
    at: 0,
    from: 'h1',
    items: [{ ...item, command, fixes }],
  });
  const { text, alerts } = JSON.parse(body);
  expect(alerts[0]).toMatchObject({ done: null, fixes });
  expect(text).toContain(
    't\nFix: bring h2 back\nOr: shoal failover shop\nEffect: fails over, and loses the last 5 s of writes\n\nSent',
  );
});
