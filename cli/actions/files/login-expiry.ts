/**
 * Recognises logins that expire. A stored one works at first, and fails when a host must pull after a
 * failover.
 */

interface Kind {
  /** matches `USER@REGISTRY PASSWORD` */
  form: RegExp;
  life: string;
  /** name of the credential helper, after `docker-credential-` */
  helper?: string;
}

const KINDS: readonly Kind[] = [
  { form: /^AWS@|@(\S+\.dkr[.-]ecr\S+|public\.ecr\.aws) /, life: 'after 12 hours', helper: 'ecr-login' },
  {
    form: /^(oauth2accesstoken|_(dcgcloud_|dcgcr_\S*)?token)@| ya29\./,
    life: 'after an hour',
    helper: 'gcr',
  },
  { form: /^0{8}(-0{4}){3}-0{12}@/, life: 'after 3 hours', helper: 'acr-env' },
  { form: /^gitlab-ci-token@| (ghs_|glcbt-)/, life: 'with its CI job' },
];

/** Reads the expiry time of a JSON Web Token. */
function endOf(password: string): Pick<Kind, 'life' | 'helper'> | undefined {
  try {
    const { exp } = JSON.parse(Buffer.from(password.split('.')[1] ?? '', 'base64url').toString());
    return typeof exp === 'number' ? { life: `on ${new Date(exp * 1000).toUTCString()}` } : undefined;
  } catch {
    return undefined;
  }
}

/** Returns a warning, or null if nothing shows that the login expires. */
export function expiryWarning(registry: string, username: string, password: string): string | null {
  const kind = KINDS.find(({ form }) => form.test(`${username}@${registry} ${password}`)) ?? endOf(password);
  if (!kind) return null;
  const config = JSON.stringify({ credHelpers: { [registry]: kind.helper } });
  const fix = kind.helper
    ? `install docker-credential-${kind.helper} on each host, and write ${config} into root's ~/.docker/config.json there`
    : 'log in with a long-lived token, or install a credential helper on each host';
  return `this token expires ${kind.life}, and then deploys fail and no host can pull after a failover: ${fix}`;
}
