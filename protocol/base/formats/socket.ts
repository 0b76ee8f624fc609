/** Recognizes the path of Docker's socket, in compose files and on hosts (rule A1). */
import { cleanPath } from './folder.ts';

export const isDockerSocketPath = (path: string): boolean =>
  /^(\/var)?\/run\/docker\.sock$/.test(cleanPath(path));
