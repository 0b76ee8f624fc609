/** The interface of a kind of resolver. `index.ts` lists all kinds. */

import { badRequest } from '../../base/failure.ts';
import { type Edit, type Files, OWN_FOLDER } from './files.ts';

/** Domain of the mesh, and where this host's agent answers DNS. */
export interface AgentDns {
  /** `shoal.internal` */
  domain: string;
  address: string;
  port: number;
}

export interface Resolver {
  name: string;
  /** true if this host uses the resolver */
  isUsed(files: Files): boolean;
  /** `agent` null: removes what shoal has written. Throws CommandError if the change is not possible. */
  edit(files: Files, agent: AgentDns | null): Edit;
  /** command that makes the resolver read its files again; empty if it reads them for each question */
  reload: readonly string[];
  /** settings that still keep names from resolving, one line each */
  obstacles(files: Files, agent: AgentDns): string[];
}

const HEAD = '# Written by `shoal dns setup`; `shoal dns setup --remove` deletes it.';

/**
 * Plans a file of our own in a folder that the resolver reads. Refuses to replace a file that somebody else
 * wrote.
 */
export function dropIn(files: Files, path: string, lines: readonly string[] | null): Edit {
  const before = files.read(path);
  const isOurs = before?.startsWith(HEAD) ?? true;
  if (lines === null) return { path, before, after: isOurs ? null : before };
  if (!isOurs) throw badRequest(`${path} was not written by shoal: move it away and run this command again`);
  const folder = path.slice(0, path.lastIndexOf('/'));
  const isOwnFolder = before === null ? files.list(folder) === null : before.includes(OWN_FOLDER);
  const after = [HEAD, ...(isOwnFolder ? [OWN_FOLDER] : []), ...lines, ''].join('\n');
  return { path, before, after };
}
