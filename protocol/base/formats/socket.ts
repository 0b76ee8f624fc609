/** The mount of Docker's socket, as both compose files and hosts know it (rule A1). */
import { cleanPath } from './folder.ts';

export const isSocketPath = (path: string): boolean => /^(\/var)?\/run\/docker\.sock$/.test(cleanPath(path));
