/** One record of our zone, before it is written into a message. */
import type { RdataPart } from './wire.ts';

/** Time to live of our records: at most the time that the mesh takes to notice a dead host. */
export const DNS_TTL_SECONDS = 1;
/** Most records in an answer, since resolvers refuse larger ones. Of a larger set, a random part is sent. */
export const MAX_ANSWER_RECORDS = 100;

/** Distance of a record from the client (rule N27). Records at the same distance take turns. */
export const DNS_DISTANCE = {
  /** a task that belongs to the client's host */
  host: 0,
  /** on a host with the same label `zone` */
  zone: 1,
  site: 2,
  elsewhere: 3,
  /** not running yet, or not healthy */
  absent: 4,
  /** added for a host's address, where the container's own ports may be closed */
  indirect: 5,
} as const;
export type DnsDistance = number;

export interface ZoneRecord {
  parts: readonly RdataPart[];
  /** the data as `dig` prints it; records of a set with the same text are one record */
  text: string;
  /** distance from the client: nearer records come first; absent where it does not matter */
  distance?: DnsDistance;
  /** addresses (4 bytes each) of the name that starts `at` bytes into the data, for the additional section */
  glue?: { at: number; addresses: Uint8Array[] };
}

/** Records of one type, the nearest first. */
export interface RecordSet {
  records: readonly ZoneRecord[];
  /** number of records at each distance; the records of one ring take turns */
  rings: readonly number[];
}
