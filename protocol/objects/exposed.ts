/** Finds the secrets, logins and certificates that a removed host could read (rule S2). */
import type { FileKind } from '../contract/files.ts';
import { shellWord } from '../contract/shell-word.ts';
import { readDocument } from '../domains/documents.ts';
import { usesOf } from '../files/uses.ts';
import { hostName } from '../membership/view.ts';
import { removedHosts } from '../records/merge.ts';
import { isJob } from '../services/read.ts';
import type { State } from '../state.ts';
import { newestOf, versions } from './files/versions.ts';
import { removedReaders } from './keys.ts';

/** True if a removed host has the key of the newest version. */
export function isExposed(state: State, kind: FileKind, name: string): boolean {
  const id = removedHosts(state.table).size > 0 ? newestOf(state.table, kind, name)?.id : undefined;
  return id !== undefined && removedReaders(state, id).length > 0;
}

/** Names the removed hosts that could read the newest version, or one to which a service has rolled back. */
export function exposedTo(state: State, kind: FileKind, name: string): string[] {
  if (removedHosts(state.table).size === 0) return [];
  const used = [...state.services.values()]
    .flatMap(({ spec }) => (isJob(spec) ? [] : usesOf(spec)))
    .filter((use) => use.kind === kind && use.name === name);
  const ids = new Set([newestOf(state.table, kind, name) ?? [], used].flat().map(({ id }) => id));
  const hosts = [...ids].flatMap((id) => removedReaders(state, id));
  return [...new Set(hosts.map((host) => hostName(state, host)))].sort();
}

/** Returns one line for each exposed secret, login and certificate, with the way to replace it. */
export const exposureLines = (state: State): string[] =>
  (['secret', 'login', 'certificate'] as const).flatMap((kind) => {
    const names = new Set(versions(state.table).flatMap((one) => (one.kind === kind ? one.name : [])));
    return [...names].sort().flatMap((name) => {
      const hosts = exposedTo(state, kind, name);
      const who = `the removed ${hosts.length === 1 ? 'host' : 'hosts'} ${hosts.join(', ')}`;
      return hosts.length === 0 ? [] : `${who} could read ${adviceFor(state, kind, name)}`;
    });
  });

function adviceFor(state: State, kind: FileKind, name: string): string {
  const word = shellWord(name);
  if (kind === 'secret') return `the secret ${name}: give it a new value with \`shoal secret set ${word}\``;
  if (kind === 'login')
    return `the login for ${name}: change its password or token, and run \`shoal login ${word}\``;
  const remedy =
    readDocument(state, 'certificate', name)?.authority === null
      ? `store one with a new key by \`shoal domains cert ${word} CHAIN KEY\``
      : 'shoal orders a new one while a service has the domain, see `shoal domains`';
  return `the key of the certificate of ${name}: ${remedy}`;
}
