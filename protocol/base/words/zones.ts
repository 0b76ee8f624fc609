/** The note on a name with foreign DNS records. Zones list it, and a deploy prints it for its own domains. */
import { shellWord } from '../text/shell-word.ts';

export const takeNote = (name: string): string =>
  `${name} has DNS records that this mesh did not create, and shoal leaves them alone: \`shoal domain zone take ${shellWord(name)}\` replaces them`;
