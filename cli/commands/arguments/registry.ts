/** Docker's own registry, as with `docker login`. */
export const DEFAULT_REGISTRY = 'docker.io';

/** Reads an address as `docker login` does: only its host counts, as in `https://index.docker.io/v1/`. */
export const registryName = (written: string): string => {
  const [host = ''] = written.replace(/^https?:\/\//, '').split('/');
  return host === 'index.docker.io' ? DEFAULT_REGISTRY : host;
};
