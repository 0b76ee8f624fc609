/** The names of the series in a host's file. */

export const OWN_HOST_SERIES = 'host';
export const SERVICE_SERIES = 'service:';
/** The prefix for a service with `autoscale`. The first figure is the number of its containers, and the others are zero. */
export const REPLICAS_SERIES = 'replicas:';
/** The prefix for the id of a host whose heartbeats this host gets. */
export const SEEN_HOST_SERIES = 'seen:';
/** The prefix for a domain. The figures are requests, failed requests and milliseconds of waiting, each per second, and a zero. */
export const DOMAIN_SERIES = 'domain:';
