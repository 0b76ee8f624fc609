// Shared parts of the maker and the test of the stored restic repository.
import { join } from 'node:path';
import { REPO } from '../../hosts/agent.ts';

export const ARCHIVE = join(REPO, 'test/cli/stored/0.3.0/repository.tar.gz');
/** Each test host has a /run of its own. */
export const REPOSITORY = '/run/backups';
export const PASSWORD = 'only for tests\n';

/** Runs a script in the stack's task. Its image has no programs, so that the repository stays small. */
export const inTask = (script: string): string[] => ['exec', 'notes_db', '/bin/busybox', 'sh', '-c', script];
