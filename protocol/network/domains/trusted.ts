/** Expands the names that operators may write among their trusted proxies (rule E10). */

/** Cloudflare publishes these at https://www.cloudflare.com/ips/. */
export const CLOUDFLARE_RANGES = [
  ...['103.21.244.0/22', '103.22.200.0/22', '103.31.4.0/22', '104.16.0.0/13', '104.24.0.0/14'],
  ...['108.162.192.0/18', '131.0.72.0/22', '141.101.64.0/18', '162.158.0.0/15', '172.64.0.0/13'],
  ...['173.245.48.0/20', '188.114.96.0/20', '190.93.240.0/20', '197.234.240.0/22', '198.41.128.0/17'],
  ...['2400:cb00::/32', '2405:8100::/32', '2405:b500::/32', '2606:4700::/32', '2803:f800::/32'],
  ...['2a06:98c0::/29', '2c0f:f248::/32'],
];

const NAMED = new Map([
  ['cloudflare', CLOUDFLARE_RANGES],
  ['private', ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '127.0.0.0/8', 'fc00::/7', '::1']],
]);

export const isNamedRange = (entry: string): boolean => NAMED.has(entry);

/** Leaves out names that only a later version knows, since Caddy would refuse its whole configuration. */
export const trustedProxyRanges = (entries: readonly string[]): string[] =>
  entries.flatMap(
    (entry) => NAMED.get(entry) ?? (/^[\da-f]*[.:][\da-f.:]*(\/\d+)?$/i.test(entry) ? entry : []),
  );
