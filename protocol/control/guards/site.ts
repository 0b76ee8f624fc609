/**
 * Finds an `x-shoal.site` that no host is at. A mistyped name would otherwise put the stack's data anywhere
 * (rule C62).
 */

import { siteNames } from '../../auction/placement/stack-site.ts';
import { failure } from '../../base/failures/errors.ts';
import { HOST_SITE_LABEL, STACK_SITE_LABEL } from '../../base/formats/labels.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostArgument, membershipView } from '../../membership/verdict/view.ts';
import type { ChangeGuard } from './change.ts';

const MAX_NAMED = 5;

export const knownSiteGuard: ChangeGuard = (state, { services }) => {
  const named = new Set(services.flatMap(({ spec }) => spec.Labels?.[STACK_SITE_LABEL] ?? []));
  return [...named].flatMap((site) => {
    const sites = siteNames(state).filter((one) => one !== '');
    if (sites.includes(site)) return [];
    const [worker] = [...membershipView(state).sites].find(([, stated]) => stated === site) ?? [];
    if (worker !== undefined) {
      const confirm = shoalCommand(
        'host',
        'label',
        hostArgument(state, worker),
        `${HOST_SITE_LABEL}=${site}`,
      );
      return failure(
        'BAD_SPEC',
        `x-shoal.site: only a worker says that it is at site '${site}': confirm that with \`${confirm}\``,
      );
    }
    const fix =
      sites.length > 0 ? `use an existing site (${shortList(sites, MAX_NAMED)})` : 'remove the setting';
    const add = shoalCommand('host', 'add', 'USER@HOST', '--site', site);
    return failure('BAD_SPEC', `x-shoal.site: no host is at site '${site}': ${fix}, or run \`${add}\``);
  });
};
