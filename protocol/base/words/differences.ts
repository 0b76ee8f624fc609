/**
 * A plan may end up in the log of a CI job or in a screenshot, so it only names the variables, commands and
 * labels that change.
 */
import type { ServiceDeployPlan, SpecDifference } from '../contract/results.ts';
import { REDACTED_TEXT } from '../formats/passwords.ts';

const hidden = (value: string | null): string | null => (value === null ? null : REDACTED_TEXT);

export const withoutPrivate = (one: SpecDifference): SpecDifference =>
  one.isPrivate ? { ...one, before: hidden(one.before), after: hidden(one.after) } : one;

export const plansAsShown = (plans: readonly ServiceDeployPlan[], showValues = false): ServiceDeployPlan[] =>
  plans.map((plan) => (showValues ? plan : { ...plan, differences: plan.differences.map(withoutPrivate) }));
