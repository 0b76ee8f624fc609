/** Finds out which resolver this host uses, and plans the changes of its files that add the mesh's names. */
import type { Edit, Files } from './files.ts';
import { networkManager } from './network-manager.ts';
import { resolvConf } from './resolv-conf.ts';
import { resolved } from './resolved.ts';
import type { AgentDns, Resolver } from './resolver.ts';

/** The first resolver in use is the host's. The last one is always in use. */
const RESOLVERS: readonly Resolver[] = [networkManager, resolved, resolvConf];

export interface Plan {
  resolver: Resolver;
  /** includes edits that remove shoal's settings from resolvers that this host used earlier */
  edits: { resolver: Resolver; edit: Edit }[];
  obstacles: string[];
}

/**
 * `agent` null: remove everything that shoal has written. Throws CommandError if the change is not possible.
 */
export function planFor(files: Files, agent: AgentDns | null): Plan {
  const resolver = RESOLVERS.find((one) => one.isUsed(files)) ?? resolvConf;
  const edits = RESOLVERS.map((one) => ({
    resolver: one,
    edit: one.edit(files, one === resolver ? agent : null),
  }));
  return {
    resolver,
    edits: edits.filter(({ edit }) => edit.before !== edit.after),
    obstacles: agent ? resolver.obstacles(files, agent) : [],
  };
}
