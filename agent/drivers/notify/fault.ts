/**
 * Says why a message was not delivered, from codes alone. Texts of errors and of receivers may repeat the
 * address.
 */

/**
 * A delivery error with a message that shoal has written. `waitMs`: the pause that the receiver asks for.
 * `isOfText`: the receiver rejected this content, and may accept another message.
 */
export class AlertRefused extends Error {
  readonly waitMs: number;
  readonly isOfText: boolean;

  constructor(message: string, waitMs = 0, isOfText = false) {
    super(message);
    this.waitMs = waitMs;
    this.isOfText = isOfText;
  }
}

const FAULTS: [code: RegExp, words: string][] = [
  [/^ENOTFOUND$/, 'its hostname does not resolve'],
  [/^ECONNREFUSED$/, 'its server refused the connection'],
  [/^(ECONNRESET|EPIPE|ECONNECTION)$/, 'its server closed the connection'],
  [/^(EHOSTUNREACH|ENETUNREACH|ETIMEDOUT)$/, 'its server cannot be reached'],
  [/^CERT_HAS_EXPIRED$/, 'the certificate of its server has expired'],
  [/ALTNAME/, 'the certificate of its server is for another name'],
  [
    /CERT|SIGNATURE/,
    'the certificate of its server is not trusted: give the agents its CA with NODE_EXTRA_CA_CERTS',
  ],
  [/^(EPROTO|ERR_SSL_\w+)$/, 'the TLS handshake failed: check the scheme and the port'],
  [/^(HPE_\w+|EPROTOCOL)$/, 'its server speaks another protocol: check the scheme and the port'],
];

export function deliveryErrorText(error: unknown): string {
  const code = /^[A-Z][A-Z\d_]{0,60}$/.exec(String(Object(error).code))?.[0] ?? 'no code';
  return FAULTS.find(([pattern]) => pattern.test(code))?.[1] ?? `the connection failed (${code})`;
}
