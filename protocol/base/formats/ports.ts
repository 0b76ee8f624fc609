/** The limit on the published ports of a service, since no more fit into a claim. */
export const MAX_PUBLISHED_PORTS = 200;
