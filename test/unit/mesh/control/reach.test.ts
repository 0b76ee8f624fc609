/** Each option and label has the reach that the manual names, by each command of a deployer (rule A7). */
import { describe, expect, it } from 'vitest';
import { oneOffSpec } from '../../../../agent/features/run/spec.ts';
import * as LABELS from '../../../../protocol/base/formats/labels.ts';
import { splitKeyPath } from '../../../../protocol/base/formats/spec.ts';
import { privilegeOfLabel } from '../../../../protocol/control/users/reach.ts';
import { SPEC_OPTIONS } from '../../../../protocol/model/services/options/index.ts';
import { MADE, specWith } from '../../services/option-values.ts';
import { CI, deploying, spec, usersMesh } from '../users.ts';

const REFUSED = /^the user ci may not /;
const words = (text: string): string[] => text.trim().split(/\s+/);

/** With the values of `MADE`. A new option counts as `host` until it stands here. */
const OF_STACK =
  words(`CapabilityDrop DNSConfig Dir Groups Healthcheck Hostname Hosts Init OpenStdin ReadOnly StopGracePeriod StopSignal TTY Ulimits
  User shoal.ipc shoal.shm-size Domainname platform BlkioWeight CpuPeriod CpuQuota CpuShares CpusetCpus MemorySwap MemorySwappiness MemoryBytes NanoCPUs Pids LogDriver
  CgroupnsMode OomScoreAdj`);
const OF_MESH =
  words(`shoal.clone shoal.network MacAddress OomKillDisable StorageOpt BlkioWeightDevice BlkioDeviceReadBps BlkioDeviceReadIOps
  BlkioDeviceWriteBps BlkioDeviceWriteIOps`);

describe.each(SPEC_OPTIONS.filter(({ reach }) => reach !== 'named').map(({ key }) => key))(
  'the option %s',
  (key) => {
    const name = splitKeyPath(key).at(-1)!;
    const reach = OF_STACK.includes(name) ? 'stack' : OF_MESH.includes(name) ? 'mesh' : 'host';
    it(`reaches the ${reach}, by deploy, update, rollback and run`, () => {
      const { tell, tried, held } = usersMesh(1);
      const given = {
        ...specWith({ [key]: MADE[key]![0] }),
        Name: 'shop_web',
        Mode: { Replicated: { Replicas: 0 } },
      };
      const mayAdd = reach === 'stack' ? /^$/ : REFUSED;
      const mayKeep = reach === 'host' ? REFUSED : /^$/;
      expect(tried(deploying('shop', [given]))).toMatch(mayAdd);
      // A deploy takes this label away from a service without the socket.
      if (name === 'shoal.mesh-socket' || name === 'shoal.socket') return;
      expect(tell(deploying('shop', [given]))).toBe('');
      expect(tried({ command: 'update', service: 'shop_web', change: { envAdd: ['A=b'] } })).toMatch(mayKeep);
      expect(tried(deploying(null, [oneOffSpec(held('shop_web')!.spec, {}, 'abcd')]))).toMatch(mayKeep);
      if (name === 'shoal.clone') return;
      tell(deploying('shop', [{ ...given, ...spec('shop_web') }]));
      expect(tried({ command: 'rollback', service: 'shop_web' })).toMatch(mayAdd);
    });
  },
);

it('only these labels of shoal count as root, and so does a later one', () => {
  const all = Object.values(LABELS).filter((label) => privilegeOfLabel(label) === 'host');
  expect(all.map((label) => label.replace('shoal.', '')).sort()).toEqual(
    words(`borrows-data claim confirmed. container data demo engine-socket extra-args folders given-start-period image ingress internal joined mesh name needs node proxy public-address restic
      role rotated. run-by-admin same-host service service.id shared task unnamed`)
      .concat('')
      .sort(),
  );
});

it('a deployer may say whether an anonymous volume holds data', () => {
  const VolumeOptions = { Labels: { [LABELS.VOLUME_DATA_LABEL]: 'false' } };
  const web = spec('shop_web', { Mounts: [{ Type: 'volume', Target: '/cache', VolumeOptions }] });
  expect(usersMesh(1).tell(deploying('shop', [web]), CI)).toBe('');
});
