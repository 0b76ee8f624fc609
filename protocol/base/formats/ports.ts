/** The limit on published ports, which compose files and specifications are checked against. */

/** A service can publish this many ports, since a claim fits no more. */
export const MAX_PORTS = 200;
