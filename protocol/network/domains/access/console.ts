/** Decides which addresses DNS gives for the published console, and adds links to the console to alerts. */
import type { AlertMessage } from '../../../base/contract/notify.ts';
import type { State } from '../../../base/state.ts';
import { consoleRoute } from '../routes.ts';
import { proxyHosts, publicAddressesOf } from '../zones/hosts.ts';
import { servesConsole } from './guards.ts';

/** False for the name of the console at an address that does not serve it. */
export const mayDnsPointAt = (state: State, name: string, address: string): boolean =>
  name !== consoleRoute(state)?.domain ||
  proxyHosts(state).some(
    (host) => servesConsole(state, host) && publicAddressesOf(state, host).includes(address),
  );

const SCREENS = { host: 'hosts/', service: 'services/', volume: 'volumes?name=' } as Record<string, string>;

export function withConsoleLinks(state: State, message: AlertMessage): AlertMessage {
  const domain = consoleRoute(state)?.domain;
  if (domain === undefined) return message;
  const items = message.items.map((item) => {
    const { type = '', name = '' } = item.subject ?? {};
    // Chats read `_` and `~` as markup.
    const word = encodeURIComponent(name).replaceAll('_', '%5F').replaceAll('~', '%7E');
    return {
      ...item,
      link: `https://${domain}/#/${SCREENS[type] ? SCREENS[type] + word : type === 'domain' ? 'domains' : 'alerts'}`,
    };
  });
  return { ...message, items };
}
