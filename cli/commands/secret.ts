/** `shoal secret set|ls|rm`: like configs, but never stored unencrypted on a disk. */
import { fileCommands } from './files.ts';

export const { define, examples } = fileCommands('secret');
