import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const INSTALLER = join(import.meta.dirname, '..', '..', 'cli', 'install', 'install.sh');
/** the installer without its last line, which starts it */
export const INSTALLER_FUNCTIONS = readFileSync(INSTALLER, 'utf8').replace(/\nmain "\$@"\n$/, '\n');
