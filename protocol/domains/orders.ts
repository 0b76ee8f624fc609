/** Decides which host orders the certificate of a name, and when (rules E6, E7). */
import { AUTHORITIES } from '../contract/domains.ts';
import { type DomainKind, isDomainKind } from '../contract/files.ts';
import { isWildcard } from '../contract/route.ts';
import { isHere } from '../files/content.ts';
import { hasKey } from '../files/keys.ts';
import { isOperator } from '../files/readers.ts';
import { newestOf, type Version, versions } from '../files/versions.ts';
import type { HostId } from '../identity.ts';
import { knowsDomains } from '../membership/proxies.ts';
import { hostState, isEverybodyHeard, knownHosts } from '../membership/view.ts';
import type { State } from '../state.ts';
import type { Millis } from '../time.ts';
import { type Certificate, certificateOf, ONLY, type Order, readDocument, settingsOf } from './documents.ts';
import { type Domain, domainsOf } from './routes.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
/** Pauses after the first refusals; later ones last an hour. Let's Encrypt allows five failed challenges an hour for a name. */
const REFUSAL_PAUSES = [2 * MINUTE, 10 * MINUTE, 30 * MINUTE];
/** First pause after an interrupted try. It doubles with each further try. */
const BREAK_PAUSE = 2_000;
/**
 * An order for a domain that no service has is kept this long, since its pauses still apply if the domain
 * returns.
 */
const KEEP_ORDER = 7 * 24 * HOUR;

const ableHosts = (state: State): HostId[] =>
  knownHosts(state).filter(
    (host) => isOperator(state, host) && knowsDomains(state, host) && hostState(state, host) !== 'left',
  );

const isPresent = (state: State, host: HostId): boolean =>
  ['alive', 'suspect'].includes(hostState(state, host));

const orderers = (state: State): HostId[] =>
  ableHosts(state)
    .filter((host) => isPresent(state, host))
    .sort();

/** True if a host is missing that could order on the other side of a partition. */
const isCut = (state: State): boolean => ableHosts(state).some((host) => !isPresent(state, host));

/** Returns the open order for a domain at the configured CA. */
export function orderOf(state: State, name: string): Order | null {
  const order = readDocument(state, 'order', name);
  return order?.authority === settingsOf(state).authority ? order : null;
}

/** After each interrupted try the next host takes over, since one host may be unable to reach the CA. */
export function ordererOf(state: State, name: string): HostId | undefined {
  const hosts = orderers(state);
  return hosts[(orderOf(state, name)?.breaks ?? 0) % hosts.length];
}

/** True if the certificates of this name come from the CA. HTTP challenges cannot prove a wildcard. */
export const isOrdered = (state: State, { name, isPlain }: Domain): boolean =>
  !isPlain && !isWildcard(name) && certificateOf(state, name)?.authority !== null;

/** Unix time of the next request to the CA for this name. */
export function dueAt(state: State, name: string): Millis {
  const certificate = certificateOf(state, name);
  const order = orderOf(state, name);
  const isContinued = order !== null && order.url !== null;
  return Math.max(
    certificate ? renewalAt(state, certificate, isCut(state) && !isContinued) : 0,
    order ? Math.max(order.limitedUntil, order.at + pauseAfter(order, isCut(state))) : 0,
  );
}

/**
 * Renews when a third of the certificate's lifetime is left. While hosts are missing, waits until a ninth is
 * left, but no longer: they may be gone for good.
 */
function renewalAt(state: State, certificate: Certificate, areHostsMissing: boolean): Millis {
  const { notBefore, notAfter, at } = certificate;
  const { authority } = settingsOf(state);
  // Browsers refuse certificates of the staging CA, so a switch to staging replaces no certificate before it
  // expires.
  if (certificate.authority !== authority) return authority === AUTHORITIES.staging ? notAfter : 0;
  const third = (notAfter - notBefore) / 3;
  // A clock that is far ahead would find each new certificate old at once.
  return Math.max(notAfter - (areHostsMissing ? third / 3 : third), at + third);
}

function pauseAfter({ fault, tries, refusals }: Order, areHostsMissing: boolean): Millis {
  if (fault?.isRefusal) return areHostsMissing ? HOUR : (REFUSAL_PAUSES[refusals - 1] ?? HOUR);
  return tries === 0 ? 0 : Math.min(HOUR, BREAK_PAUSE * 2 ** (tries - refusals - 1));
}

/** True if a document exists, and another host is about to send its missing pieces or its key. */
function isOnItsWay(state: State, kind: DomainKind, name: string): boolean {
  const id = newestOf(state.table, kind, name)?.id;
  if (id === undefined || isHere(state, id)) return false;
  return orderers(state).some(
    (host) => host !== state.self && (kind === 'settings' || hasKey(state, id, host)),
  );
}

const mayAct = (state: State): boolean =>
  state.local.isReady && isEverybodyHeard(state) && state.commands.readOnly === null;

/** Returns the domains for which this host is to ask the CA now, the longest overdue first. */
export function dueNames(state: State): string[] {
  if (!mayAct(state)) return [];
  const isAwaited = (name: string): boolean =>
    [name, name.replace(/^[^.]+/, '*')].some((one) => isOnItsWay(state, 'certificate', one)) ||
    isOnItsWay(state, 'order', name) ||
    isOnItsWay(state, 'account', ONLY) ||
    isOnItsWay(state, 'settings', ONLY);
  return domainsOf(state)
    .filter((domain) => ordererOf(state, domain.name) === state.self && isOrdered(state, domain))
    .map(({ name }) => ({ name, at: dueAt(state, name) }))
    .filter(({ name, at }) => at <= state.wall && !isAwaited(name))
    .sort((a, b) => a.at - b.at)
    .map(({ name }) => name);
}

/**
 * Returns the documents of former domains that this host is to remove. A certificate stays while it is valid,
 * in case its domain returns.
 */
export function spentDocuments(state: State): Version[] {
  const documents = versions(state.table).filter(({ kind }) => isDomainKind(kind));
  if (documents.length === 0 || !mayAct(state) || isCut(state) || orderers(state)[0] !== state.self)
    return [];
  const used = new Set(domainsOf(state).map(({ name }) => name));
  return documents.filter(({ kind, name }) => {
    if (used.has(name)) return false;
    if (kind === 'order')
      return (readDocument(state, kind, name)?.at ?? state.wall) + KEEP_ORDER < state.wall;
    const certificate = kind === 'certificate' ? readDocument(state, kind, name) : null;
    return certificate !== null && certificate.authority !== null && certificate.notAfter < state.wall;
  });
}
