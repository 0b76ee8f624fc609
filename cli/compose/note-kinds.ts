/**
 * Lists the kinds of notes about compose files, each with its level. As for the agent's kinds, one sentence
 * says why nothing is lost, leaked or taken down beyond what the user has asked for.
 */

export const FILE_NOTES = {
  copied: ['info', 'The service only reads these files, and `shoal status` reports a copy that is outdated.'],
  needless: ['info', 'A scheduled job is judged by its exit code, so its health check has nothing to add.'],
  'same-host': ['info', 'The tasks run where their files are, as they do under Compose.'],
  'bind-mount': ['note', 'The tasks only run on a host with their folder, and SELinux acts as under Docker.'],
  'dns-only': ['note', 'Other services still reach the service by this name.'],
  dumps: ['note', "The task reads its host's own dumps, and not a copy that may be old."],
  'exposed-port': ['note', 'The domain leads to a port that the file exposes, and to no other.'],
  'host-port': ['note', 'The port opens on fewer hosts than usual, and on each one that runs a task.'],
  'no-effect': [
    'note',
    'Ignoring the key opens no port and hides no file, and a network restriction that cannot hold is refused.',
  ],
  'not-copied': [
    'note',
    'The path stays a bind mount, as the file writes it, and no host without it runs a task.',
  ],
  'unchecked-drill': ['note', 'A drill works on a clone, so the stack and its backups stay as they are.'],
  'unknown-setting': [
    'note',
    'The key changes nothing, and one that is meant to protect something is a mistake.',
  ],
  'unset-variable': ['note', 'The value is empty as under Compose, and a guard asks if the service had one.'],
  'written-file': [
    'note',
    "The writer keeps its files, and the reader sees a copy or its own host's folder.",
  ],
  'yaml-type': ['note', "The value is the one that Docker's own reader takes from this text."],
} as const satisfies Record<string, readonly ['info' | 'note', `${string}.`]>;
