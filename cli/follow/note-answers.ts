/**
 * Lists the kinds of notes that the client adds. As for the agent's kinds, one sentence says why nothing is
 * lost, leaked or taken down beyond what the user has asked for.
 */

export const CLIENT_NOTE_ANSWERS = {
  'dns-record': 'shoal leaves records alone that are not its own, so visitors go where they went before.',
  'external-network':
    "The network has only this stack's services, and a name that resembles another's is refused.",
  'foreign-backup': 'The stack is new in this mesh, and shoal never deletes the backups of another mesh.',
  'inactive-profile': 'Such a service stays, unless `--prune` asks to remove it, which keeps its volumes.',
  'local-file':
    "The task gets the folder that its host has, and one that would lack the client's files is refused.",
  'not-in-file': 'The service keeps running.',
  'old-task': 'An old task gets the whole grace period that its file gives it, as under Docker.',
  proxy: "Containers get the proxy that the user has set up for Docker's client, as under Compose.",
  'shared-context': 'The service gets the image that its build context yields, and keeps its data.',
} satisfies Record<string, `${string}.`>;

export type ClientNoteKind = keyof typeof CLIENT_NOTE_ANSWERS;
