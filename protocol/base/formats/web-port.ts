/** Distinguishes ports that may serve HTTP from those that never do. */

/** SSH, mail, DNS, LDAP, databases and brokers */
const OTHER_PORTS = new Set([
  21, 22, 25, 53, 110, 143, 389, 465, 587, 636, 993, 995, 1025, 1433, 1521, 1883, 2222, 2525, 3306, 5432,
  5672, 6379, 9042, 9092, 11211, 26379, 27017,
]);

export const mayServeHttp = (port: number): boolean => !OTHER_PORTS.has(port);

/** True for the default ports of web servers and frameworks. */
export const usuallyServesHttp = (port: number): boolean =>
  [80, 3000, 4000, 5000].includes(port) || (port >= 8000 && port <= 8099);
