import { expect, it } from 'vitest';
import { expiryWarning } from '../../cli/actions/files/login-expiry.ts';

const jwt = (claims: object): string => `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.x`;

it.each([
  ['1.dkr.ecr.eu-west-1.amazonaws.com', 'AWS', 'x', /12 hours.*docker-credential-ecr-login/],
  ['europe-docker.pkg.dev', 'oauth2accesstoken', 'ya29.x', /an hour.*docker-credential-gcr/],
  ['a.azurecr.io', '00000000-0000-0000-0000-000000000000', 'x', /3 hours.*docker-credential-acr-env/],
  ['ghcr.io', 'ci', 'ghs_x', /with its CI job.*credential helper/],
  ['registry.gitlab.com', 'gitlab-ci-token', 'x', /with its CI job/],
  ['reg.test', 'ci', jwt({ exp: 2e9 }), /on Wed, 18 May 2033/],
])('a login at %s as %s expires', (registry, user, password, warning) => {
  expect(expiryWarning(registry, user, password)).toMatch(warning);
});

it.each(['ghp_x', 'a.b.c', jwt({})])('the password %s gets no warning', (password) => {
  expect(expiryWarning('ghcr.io', 'ann', password)).toBeNull();
});
