// Names of images are judged as Docker does, before anything is stored: else a host finds out, a minute
// later.
import { describe, expect, it } from 'vitest';
import { imageNameFault } from '../../protocol/base/formats/image-name.ts';
import type { Command } from '../../protocol/base/input.ts';
import { listServices } from '../../protocol/views/queries/services.ts';
import { command, deploy, runFor, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';

const HEX = 'ab'.repeat(32);

describe('the name of an image', () => {
  it.each([
    'nginx',
    'nginx:1.29-alpine',
    'library/a_b__c--d.e:V1',
    'localhost/web',
    '127.0.0.1:5000/shop/app',
    '[::1]:5000/app:1',
    'Registry/app',
    `nginx:1.29@sha256:${HEX}`,
    `sha256:${HEX}`,
  ])('%s is accepted', (image) => expect(imageNameFault(image)).toBeNull());

  it.each([
    ['Nginx', "capital letters are not allowed: write 'nginx'"],
    ['reg:5000/My/App:1', "write 'reg:5000/my/app'"],
    ['nginx:', "there is no tag after ':': write 'nginx' or 'nginx:TAG'"],
    ['a//b', "write 'a/b'"],
    ['/nginx', "write 'nginx'"],
    ['web:tag:tag', "there is more than one tag: write 'web:tag'"],
    ['my app', "spaces are not allowed: write 'my-app'"],
    [' nginx', "spaces are not allowed: write 'nginx'"],
    [HEX, `write 'sha256:${HEX}'`],
    ['https://reg.test/app', "write 'reg.test/app'"],
    ['app@sha256:12', "'sha256:12' is not a digest"],
    [`app:${'x'.repeat(129)}`, 'is not a valid tag'],
    ['a___b', "'a___b' is not a valid name"],
    ['reg.test:x/app', "'reg.test:x' is not a registry"],
    [`${'a/'.repeat(130)}a`, 'longer than 255'],
    ['', 'it is empty'],
  ])('%s is refused with the reason', (image, words) => {
    expect(imageNameFault(image)).toContain(`'${image}' is not a valid image name: `);
    expect(imageNameFault(image)).toContain(words);
  });
});

it('a deploy or update with a wrong image name changes nothing', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const named = (Image: string) => serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image } } });
  const refusal = (what: Command): string => {
    const answer = command(mesh, host, what);
    runFor(mesh, 1_000);
    return answer.result?.ok === false ? answer.result.failure.message : 'it was taken';
  };
  const both = [serviceSpec('db', 1), named('Web:1')];
  expect(refusal({ command: 'deploy', stack: null, services: both })).toMatch(/^service web: 'Web:1' is no/);
  deploy(mesh, host, named('web:1'));
  expect(refusal({ command: 'update', service: 'web', change: { image: 'Web:1' } })).toMatch(
    /^service web: 'Web:1' is no/,
  );
  expect(listServices(stateOf(host)).map(({ name, image }) => [name, image])).toEqual([['web', 'web:1']]);
});
