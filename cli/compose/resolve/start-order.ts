/**
 * Checks that `depends_on` names only services of the project and has no cycle. A service that another waits
 * for with `service_completed_successfully` runs once.
 */
import { findDependencyCycle } from '../../../protocol/base/formats/depends-on.ts';
import type { DependencyDraft, ProjectDraft } from '../draft.ts';
import { problem, type Report } from '../report.ts';
import { missingService } from './profiles.ts';

export const resolveStartOrder = (project: ProjectDraft, report: Report): void => {
  const { services } = project;
  for (const [service, draft] of services) {
    // `links` imply a start order: the linked service starts first.
    const linked = (draft.links ?? [])
      .filter((link) => services.has(link.service))
      .map((link) => [link.service, { at: link.at }] as const);
    const dependsOn = new Map<string, DependencyDraft>([...linked, ...(draft.dependsOn ?? [])]);
    draft.dependsOn = dependsOn;
    const key = `services.${service}.depends_on`;
    for (const [name, { at, condition, required }] of dependsOn) {
      const other = services.get(name);
      if (!other && required === false) dependsOn.delete(name);
      else if (!other) problem(report, at, key, missingService(project, name));
      // Without `restart`, Compose starts a container once. Here it would start again each time it has done
      // its work.
      else if (condition === 'service_completed_successfully') other.restart ??= { Condition: 'none' };
    }
  }
  const circle = findDependencyCycle([...services.keys()], (name) => [
    ...(services.get(name)?.dependsOn?.keys() ?? []),
  ]);
  const first = circle && services.get(circle[0]!)?.dependsOn?.get(circle[1]!);
  if (first)
    problem(
      report,
      first.at,
      `services.${circle[0]}.depends_on`,
      `services depend on each other in a cycle: ${circle.join(' -> ')}`,
    );
};
