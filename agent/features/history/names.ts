/** The names of the series in a host's file. */

export const OWN_HOST = 'host';
export const SERVICE = 'service:';
/** followed by a service with `autoscale`. Its first figure is the number of its containers, and the others are zero. */
export const REPLICAS = 'replicas:';
/** followed by the id of a host whose heartbeats this host gets */
export const SEEN_HOST = 'seen:';
/** followed by a domain. Its figures are requests, failed requests and milliseconds of waiting, each per second, and a zero. */
export const DOMAIN = 'domain:';
