/** What the steps of `shoal host add` share. */
import type { Context } from '../../connection/context.ts';
import type { FlagOptions } from './flags.ts';
import type { JobOptions } from './job.ts';
import type { ConnectedHost } from './members.ts';

export interface AddOptions extends JobOptions, FlagOptions {
  installPackages?: boolean;
  newMesh?: boolean;
  /** undefined: a new mesh encrypts, but its first host may lack WireGuard */
  encrypt?: boolean;
  role?: 'operator' | 'worker';
  site?: string | undefined;
  volumes?: string;
  yes?: boolean;
}

/** The host that is being added. */
export interface Addition extends ConnectedHost {
  context: Context;
  options: AddOptions;
  /** flags of the command line for the agent */
  given: string[];
  /** why the host needs WireGuard, as the end of a sentence; absent: it does not */
  encrypts?: string | undefined;
  /** `--volumes` makes or grows a file system */
  needsXfs?: boolean;
  /** the steps that were needed */
  changes: (
    | 'packages'
    | 'volumes'
    | 'installed'
    | 'started'
    | 'created'
    | 'joined'
    | 'group'
    | 'confirmed'
    | 'site'
  )[];
}
