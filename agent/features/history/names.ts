/** The names of the series in a host's file. */

export const HOST_USAGE_KEY = 'host';
export const SERVICE_USAGE_PREFIX = 'service:';
/**
 * The prefix for a service with `autoscale`. The first figure is the number of its containers, and the others
 * are zero.
 */
export const REPLICAS_USAGE_PREFIX = 'replicas:';
/** The prefix for the id of a host whose heartbeats this host gets. */
export const PEER_USAGE_PREFIX = 'seen:';
/**
 * The prefix for a domain. The figures are requests, failed requests and milliseconds of waiting, each per
 * second, and a zero.
 */
export const DOMAIN_USAGE_PREFIX = 'domain:';
