/**
 * Settings, the ACME account, orders and certificates. Each is a file of its own kind, so `files/` stores it
 * and backups contain it.
 */
import { AUTHORITIES, type DomainSettings, TESTED_IMAGE } from '../contract/domains.ts';
import type { DomainKind } from '../contract/files.ts';
import { readContent } from '../files/content.ts';
import { versionsOf } from '../files/versions.ts';
import type { Command } from '../input.ts';
import type { State } from '../state.ts';
import { LAST_DATE_MS } from '../time.ts';
import { decode, encode } from '../wire/codec.ts';
import { type Check, flag, integer, list, nullable, object, optional, text } from '../wire/shape.ts';

/** Unix ms */
const moment = integer(0, LAST_DATE_MS);
const pem = text(60_000);
const url = text(2_000);

export const MOST_TRUSTED = 500;
/** Characters of a CA's message that fit into an order. */
export const MOST_FAULT = 16_000;

const SHAPES = {
  /** values that operators have set; unset values use the defaults of this version of shoal */
  settings: object({
    authority: optional(url),
    root: nullable(pem),
    email: nullable(text()),
    image: optional(text()),
    trustedProxies: optional(list(text(50), MOST_TRUSTED)),
  }),
  account: object({ key: pem, at: moment }),
  /** the public part of the account, with which every proxy can answer challenges */
  challenge: object({ thumbprint: text(100) }),
  order: object({
    authority: url,
    /** thumbprint of the account that can continue the order */
    account: text(100),
    /** private key of the ordered certificate */
    key: pem,
    /** address of the order; null: the next try makes a new one */
    url: nullable(url),
    /** tries that were begun, tries that the CA refused, and tries that were interrupted */
    tries: integer(),
    refusals: integer(),
    breaks: integer(),
    at: moment,
    /** why the last try failed; null: it is still going on. `text` is shortened for hosts of 0.2, and `whole` is not. */
    fault: nullable(object({ text: text(), whole: optional(text(MOST_FAULT)), isRefusal: flag })),
    /** when the first try failed; hosts of 0.2 do not store that */
    failingSince: optional(moment),
    /** serial number of the certificate that an operator wants renewed now */
    replaces: optional(text()),
    /** the CA has asked for a pause until this time */
    limitedUntil: moment,
  }),
  /** `authority`: null for an operator's own certificate; `at`: when it was stored */
  certificate: object({
    ...{ chain: pem, key: pem, issuer: text(), serial: text(), authority: nullable(url) },
    ...{ notBefore: moment, notAfter: moment, at: moment },
  }),
} satisfies Record<DomainKind, Check<unknown>>;

type Document<K extends DomainKind> = ReturnType<(typeof SHAPES)[K]>;
export type Order = Document<'order'>;
export type Certificate = Document<'certificate'>;

/** Name of the documents that exist only once in a mesh. */
export const ONLY = 'domains';

/** Cache of the last document read for each kind and name, since decrypting takes time. */
const opened = new WeakMap<State, Map<string, { id: string; document: unknown }>>();

/** The newest version that this host can read. So a certificate serves on while the rows of its successor arrive. */
export function readDocument<K extends DomainKind>(state: State, kind: K, name = ONLY): Document<K> | null {
  const known = opened.get(state) ?? new Map();
  opened.set(state, known);
  const last = known.get(`${kind} ${name}`);
  for (const { id } of versionsOf(state.table, kind, name)) {
    const document = last?.id === id ? last.document : open(state, kind, id);
    if (document === null) continue;
    known.set(`${kind} ${name}`, { id, document });
    return document;
  }
  return null;
}

/** Members may write anything, so an unreadable document counts as missing. */
function open(state: State, kind: DomainKind, id: string): unknown {
  const content = readContent(state, id);
  try {
    return content && SHAPES[kind](decode(content.bytes), kind);
  } catch {
    return null;
  }
}

/** Makes the command that stores a document. */
export const storing = <K extends DomainKind>(kind: K, name: string, document: Document<K>): Command => ({
  command: 'setFile',
  file: { kind, name, bytes: encode(document), isFolder: false },
  stack: null,
});

export function settingsOf(state: State): DomainSettings {
  const set = readDocument(state, 'settings');
  return {
    authority: set?.authority ?? AUTHORITIES.letsencrypt,
    root: set?.root ?? null,
    email: set?.email ?? null,
    image: set?.image ?? TESTED_IMAGE,
    trustedProxies: set?.trustedProxies ?? [],
  };
}

/** False until the mesh has stored its image. Each proxy then keeps the image that it has (rule E9). */
export const isImageSet = (state: State): boolean => readDocument(state, 'settings')?.image !== undefined;

/** Makes the command that changes some settings, and leaves the others as they are stored. */
export const changingSettings = (state: State, changes: Partial<Document<'settings'>>): Command =>
  storing('settings', ONLY, {
    ...{ authority: undefined, root: null, email: null, image: undefined, trustedProxies: undefined },
    ...readDocument(state, 'settings'),
    ...changes,
  });

/**
 * Returns the certificate for a domain. An operator's own certificate comes first, and so does an unexpired
 * wildcard certificate that covers the domain.
 */
export function certificateOf(state: State, name: string): Certificate | null {
  const exact = readDocument(state, 'certificate', name);
  if (exact?.authority === null) return exact;
  const wildcard = readDocument(state, 'certificate', name.replace(/^[^.]+/, '*'));
  return wildcard && wildcard.notAfter > state.wall ? wildcard : exact;
}
