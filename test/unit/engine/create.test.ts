import { expect, it } from 'vitest';
import { containerCreateBody } from '../../../agent/drivers/engine/docker/create.ts';
import { hostnameRedirectRules } from '../../../agent/drivers/engine/docker/host-names.ts';
import type { ContainerPlan } from '../../../protocol/base/engine.ts';

const plan: ContainerPlan = {
  name: 'web.1',
  claim: 'web.1|1',
  image: 'web',
  env: [],
  labels: {},
  ports: [],
  options: {},
  dns: ['169.254.20.10'],
  dnsSearch: ['shop.shoal.internal'],
};

it("on the overlay network Docker's resolver passes plain names on, even if containers have them as host names", () => {
  const attach = { network: 'shoal', address: '10.208.1.2', leftNames: ['db', 'web'] };
  expect(containerCreateBody({ ...plan, attach }, {})).toMatchObject({
    HostConfig: { NetworkMode: 'shoal', DnsOptions: [] },
    NetworkingConfig: {
      EndpointsConfig: {
        shoal: {
          IPAMConfig: { IPv4Address: '10.208.1.2' },
          Links: ['shoal.nobody:db', 'shoal.nobody:web'],
        },
      },
    },
  });
});

it("on Docker's default network containers try the search domains first", () => {
  const options = containerCreateBody(plan, {});
  expect(options).toMatchObject({ HostConfig: { DnsOptions: ['ndots:2'] } });
  expect(options['NetworkingConfig']).toBeUndefined();
});

it('the rule for a host name matches the whole name in a question', () => {
  expect(hostnameRedirectRules('late', '169.254.20.10')).toContain(
    'ip daddr 127.0.0.11 udp dport 53 @th,160,48 0x046c61746500 dnat to 169.254.20.10',
  );
  const long = hostnameRedirectRules('mail.example.example', '169.254.20.10');
  expect(long).toContain('@th,160,128 0x046d61696c076578616d706c65076578 @th,288,48 0x616d706c6500 dnat');
  expect(hostnameRedirectRules('no..name', '169.254.20.10')).toBeUndefined();
});
