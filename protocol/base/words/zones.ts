/** The note on a name with foreign DNS records. Zones list it, and a deploy prints it for its own domains. */
import { shoalCommand } from '../text/shell-word.ts';

export const foreignDnsRecordsNote = (name: string): string =>
  `${name} has DNS records that this mesh did not create, and shoal leaves them alone: \`${shoalCommand('domain', 'zone', 'take', name)}\` replaces them`;
