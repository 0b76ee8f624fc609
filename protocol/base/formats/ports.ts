/** The limit on the published ports of a service, since no more fit into a claim. */
export const MAX_PORTS = 200;
