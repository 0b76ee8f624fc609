/** `shoal config set|ls|rm`: files that services read, on whatever host they run. */
import { fileCommands } from './files.ts';

export const { define, examples } = fileCommands('config');
