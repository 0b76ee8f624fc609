/** The limit on the published ports of a service, since no more fit into a claim. */
export const MAX_PUBLISHED_PORTS = 200;

/** Writes the label that lists the ports with `mode: ingress`, each such as `8080/tcp`. */
export const ingressPortsText = (ports: readonly string[]): string =>
  [...new Set(ports)].sort().join() || 'none';
