/** Keys and addresses as people write them. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { readCloudflareToken, readTsigKey } from '../../../agent/features/domains/zones/key.ts';
import { canonicalIpAddress, readPublicAddresses } from '../../../protocol/base/formats/public-address.ts';

const SECRET = '//abcDEF+123456789012w==';
const TOKEN = 'abc-DEF_0123456789012345';

it.each([
  `key "shoal" {\r\n\talgorithm hmac-sha256;\r\n\tsecret "${SECRET}";\r\n};\r\n`,
  `// ours\nkey Shoal. { algorithm "HMAC-SHA256"; secret "${SECRET}"; };`,
  `# hmac-sha256:shoal:${SECRET}\nkey:\n  - id: shoal\n    algorithm: hmac-sha256\n    secret: ${SECRET}\n`,
  `"hmac-sha256:shoal:${SECRET}"\n`,
  `shoal:${SECRET}`,
])('a TSIG key is read from %j', (text) => {
  expect(readTsigKey(text)).toBe(`hmac-sha256:shoal:${SECRET}`);
});

it.each([
  `${TOKEN}\r\n`,
  `"${TOKEN}"`,
  `export CF_API_TOKEN='${TOKEN}'`,
  `# ours\ndns_cloudflare_api_token = ${TOKEN}`,
])('a token is read from %j', (text) => {
  expect(readCloudflareToken(text)).toBe(TOKEN);
});

it('any other text is refused in one line that does not repeat it', async () => {
  await fc.assert(
    fc.property(fc.string(), (text) => {
      for (const read of [readCloudflareToken, readTsigKey])
        expect(() => read(`${text} hush !`)).toThrow(/^the file (?!.*hush).*$/);
    }),
    { seed: 1 },
  );
  expect(() => readTsigKey(`hmac-md5:shoal:${SECRET}`)).toThrow('hmac-sha256');
});

it('an IPv6 address is written as URLs write it', async () => {
  const groups = fc.array(fc.constantFrom('0', '0', '00A', 'db8'), { minLength: 8, maxLength: 8 });
  await fc.assert(
    fc.property(groups, (all) => {
      const plain = new URL(`http://[${all.join(':')}]`).hostname.slice(1, -1);
      expect([canonicalIpAddress(all.join(':')), canonicalIpAddress(plain)]).toEqual([plain, plain]);
    }),
    { seed: 1, numRuns: 500 },
  );
  expect(['1.2.3', '1.2.3.256', 'a.test', '1::2::3'].map(readPublicAddresses)).toEqual([
    null,
    null,
    null,
    null,
  ]);
  expect(readPublicAddresses('192.0.2.1, 2001:DB8::1')).toEqual(['192.0.2.1', '2001:db8::1']);
});
