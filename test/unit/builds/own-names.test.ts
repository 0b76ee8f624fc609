/** A host that builds for itself still removes the images that no service needs. */
import { expect, it } from 'vitest';
import { imageUseOf, type ManagedImage } from '../../../protocol/reconcile/images/removal.ts';

const names = ['shop-web:latest', 'shop-web:0123456789ab'];
const note: ManagedImage = { id: 'a', origin: 'built', names, services: [], unneededSince: 0, heldUntil: 0 };

it.each([
  ['shop-web:by-deploy-ba9876543210', 'unused'],
  ['shop-web:mine', 'tagged'],
  ['other:by-deploy-ba9876543210', 'tagged'],
])('a build that also has the name %s is %s', (name, use) => {
  expect(imageUseOf({ names: [...names, name], hasContainer: false }, note, [], 1)).toBe(use);
});
