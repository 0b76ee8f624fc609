/** The mount of Docker's socket, as both compose files and hosts know it (rule A1). */
import { cleanPath } from './folder.ts';

/** label of a container whose mount of `docker.sock` leads to the mesh: `true` or `read-only` */
export const MESH_SOCKET_LABEL = 'shoal.mesh-socket';

export const isSocketPath = (path: string): boolean => /^(\/var)?\/run\/docker\.sock$/.test(cleanPath(path));
