/** The further fields of dns-packet that tests read. */
declare module 'dns-packet' {
  export interface Decoded {
    id: number;
    type: 'query' | 'response';
    flags: number;
    opcode: string;
    flag_tc: boolean;
    flag_rd: boolean;
    flag_ra: boolean;
    flag_ad: boolean;
    flag_cd: boolean;
    questions: { name: string; type: string; class: string }[];
    additionals: DecodedRecord[];
  }
  export interface DecodedRecord {
    udpPayloadSize?: number;
    extendedRcode?: number;
    ednsVersion?: number;
    flag_do?: boolean;
    options?: unknown[];
  }
}
