/** Answers of the API about DNS. */
import type { SocketAddress } from '../identity.ts';

/** Addresses at which an agent answers DNS, and those that failed with their reasons. */
export interface DnsListeners {
  domain: string;
  listen: SocketAddress[];
  failed: (SocketAddress & { reason: string })[];
}

export interface DnsAnswer {
  name: string;
  type: string;
  status: 'NOERROR' | 'NXDOMAIN' | 'SERVFAIL';
  answers: { name: string; type: string; ttl: number; data: string }[];
  /** for the name or an address of a service, on a host with the overlay network */
  service?: ServiceAddresses;
}

/** The addresses that the name of a service gives to tasks of other services. */
export interface ServiceAddresses {
  name: string;
  /** none: the name gives the addresses of containers */
  addresses: {
    address: string;
    /** null: the address stands for the whole service */
    replica: string | null;
    /** the tasks that take its connections; none: they are refused */
    tasks: { name: string; host: string; address: string; isStarting: boolean }[];
  }[];
}

/**
 * TCP port on the overlay network at which agents serve metrics to services with `x-shoal: {metrics: true}`.
 */
export const METRICS_PORT = 7081;
