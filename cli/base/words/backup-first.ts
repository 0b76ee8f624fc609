/**
 * Sends a release, and takes the backup that the agent wants before it (rule G14). The console does it the
 * same way.
 */

/** Another release may be accepted in between, and then this one needs a new backup. */
const MAX_BACKUPS = 5;

export async function sendAfterBackup<T>(send: () => Promise<T>, backUp: () => Promise<unknown>): Promise<T> {
  for (let backups = 0; ; backups++) {
    try {
      return await send();
    } catch (error) {
      if (Object(error).kind !== 'backup-first' || backups === MAX_BACKUPS) throw error;
    }
    await backUp();
  }
}
