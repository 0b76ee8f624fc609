/** Reads the files in which people keep a token or a TSIG key. Errors never repeat the text. */

const ALGORITHMS = ['sha1', 'sha224', 'sha256', 'sha384', 'sha512'].map((hash) => `hmac-${hash}`);

const withoutComments = (text: string): string => text.replace(/^\s*(#|\/\/).*$/gm, '').trim();

/** Reads a bare token, also in quotes or as the value of a variable. */
export function readCloudflareToken(text: string): string {
  const token = /^(?:(?:export +)?\w+ *[=:] *)?["']?(?:Bearer +)?([\w-]{20,200})["']?$/.exec(
    withoutComments(text),
  )?.[1];
  if (!token) throw new Error('the file does not contain a Cloudflare API token: put only the token in it');
  return token;
}

/** Reads a `key` block of BIND or Knot, or `[ALGORITHM:]NAME:SECRET`. Returns the last form. */
export function readTsigKey(given: string): string {
  const text = withoutComments(given);
  const secrets = [...text.matchAll(/\bsecret:?\s+["']?([\w+/=]+)/g)].map(([, one]) => one);
  if (secrets.length > 1) throw new Error('the file has several keys: leave only the one for this zone');
  const [, algorithm = 'hmac-sha256', name, secret = ''] =
    /^["']?(?:([\w.-]+):)?([\w.-]+):([\w+/=]+)["']?$/.exec(text) ?? [
      '',
      /\balgorithm:?\s+["']?([\w.-]+)/.exec(text)?.[1],
      /\b(?:key|id:)\s+["']?([\w.-]+)/.exec(text)?.[1],
      secrets[0],
    ];
  if (!name || !/^[A-Za-z\d+/]{8,}={0,2}$/.test(secret) || !/^(?=.{1,253}$)([\w-]{1,63}(\.|$))+$/.test(name))
    throw new Error(
      'the file has no TSIG key: use the output of `tsig-keygen` or `keymgr -t`, or ALGORITHM:NAME:SECRET',
    );
  const plain = (word: string): string => word.toLowerCase().replace(/\.$/, '');
  if (!ALGORITHMS.includes(plain(algorithm)))
    throw new Error('shoal does not support the algorithm of this key: create one with hmac-sha256');
  return [plain(algorithm), plain(name), secret].join(':');
}
