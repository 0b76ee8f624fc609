// The real Traefik.
import { condaProgram } from './conda.ts';

export const { path: TRAEFIK, fetch: fetchTraefik } = condaProgram('traefik', '3.7.1');
