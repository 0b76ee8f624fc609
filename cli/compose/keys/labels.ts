/** Reads `labels` and `deploy.labels` of a service, and checks the label with the service's domains. */

import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import {
  MAX_ROUTES_LABEL_LENGTH,
  readDomainRoutes,
  TOO_MANY_ROUTES_TEXT,
} from '../../../protocol/base/formats/route.ts';
import type { Value } from '../read/tree.ts';
import { readLabels, reject, type Scope, within } from '../read/values.ts';

export const readServiceLabels = (value: Value, scope: Scope): Map<string, string> | undefined => {
  const labels = readLabels(value, scope);
  const text = labels?.get(DOMAINS_LABEL) ?? '';
  const routes =
    text.length > MAX_ROUTES_LABEL_LENGTH ? { why: TOO_MANY_ROUTES_TEXT } : readDomainRoutes(text);
  return 'why' in routes ? reject(placeIn(value) ?? value, within(scope, DOMAINS_LABEL), routes.why) : labels;
};

const placeIn = (labels: Value): Value | undefined => {
  if (labels.kind === 'map') return labels.entries.get(DOMAINS_LABEL)?.value;
  const items = labels.kind === 'list' ? labels.items : [];
  return items.findLast((item) => item.kind === 'scalar' && item.text.startsWith(`${DOMAINS_LABEL}=`));
};
