/** The HTTP request that each kind of target gets. */

import type { AlertMessage, AlertTargetKind } from '../../../protocol/base/contract/notify.ts';
import type { WebhookRequest } from './http.ts';
import { alertBody, alertTitle, longAlertBody } from './text.ts';

/** ntfy turns a longer message into an attachment. */
const NTFY_BYTES = 4_000;
const SLACK_CHARACTERS = 4_000;
const DISCORD_CHARACTERS = 2_000;
/** Discord's flag that turns off previews of links */
const SUPPRESS_EMBEDS = 4;

const json = (value: object, headers = {}): WebhookRequest => ({
  method: 'POST',
  headers: { 'content-type': 'application/json', ...headers },
  body: JSON.stringify(value),
});

function webhook(message: AlertMessage): WebhookRequest {
  const { id, at, from, items } = message;
  const words = { title: alertTitle(message), text: longAlertBody(message) };
  return json(
    { id, at: new Date(at).toISOString(), from, state: items[0]?.state, ...words, alerts: items },
    { 'idempotency-key': encodeURIComponent(id) },
  );
}

function ntfy(message: AlertMessage): WebhookRequest {
  const [title, firing] = [alertTitle(message), message.items.filter(({ state }) => state === 'firing')];
  return {
    method: 'POST',
    headers: {
      'content-type': 'text/plain; charset=utf-8',
      title: /^[ -~]*$/.test(title) ? title : `=?UTF-8?B?${Buffer.from(title).toString('base64')}?=`,
      priority: firing.some(({ severity }) => severity === 'critical') ? 'high' : 'default',
      tags: firing.length > 0 ? 'warning' : 'white_check_mark',
      ...(message.items[0]?.link && { click: message.items[0].link }),
    },
    body: alertBody(message, { fits: (text) => Buffer.byteLength(text) <= NTFY_BYTES }),
  };
}

/**
 * Servers that copy Slack's API, such as Mattermost, read a bare `@all` as a mention. A space of no width
 * prevents that.
 */
const withoutMentions = (text: string): string => text.replace(/@(?!sha256:)/g, '@\u200b');

function slack(message: AlertMessage): WebhookRequest {
  const escaped = (text: string): string =>
    withoutMentions(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  const text = alertBody(message, { escaped, fits: ({ length }) => length <= SLACK_CHARACTERS });
  return json({ text, mrkdwn: false, unfurl_links: false, unfurl_media: false });
}

function discord(message: AlertMessage): WebhookRequest {
  const escaped = (text: string): string => withoutMentions(text).replace(/[\\*_~`|<>[\]]/g, '\\$&');
  const content = alertBody(message, { escaped, fits: ({ length }) => length <= DISCORD_CHARACTERS });
  return json({ content, allowed_mentions: { parse: [] }, flags: SUPPRESS_EMBEDS });
}

export const ALERT_REQUEST_BUILDERS: Record<
  Exclude<AlertTargetKind, 'mail'>,
  (message: AlertMessage) => WebhookRequest
> = {
  webhook,
  ntfy,
  slack,
  discord,
  watcher: () => ({ method: 'GET', headers: {} }),
};
