/** The page of metrics, from the registry that `/metrics` prints. */
import { metricsRegistry } from '../../../agent/serve/http/metrics.ts';
import { type Blocks, code, fenced, sentence, table } from '../markdown.ts';

function row(metric: ReturnType<typeof metricsRegistry.getMetricsAsArray>[number]): string[] {
  const labels: string[] = Reflect.get(metric, 'labelNames');
  return [code(metric.name), String(metric.type), labels.map(code).join(', '), sentence(metric.help)];
}

export const metrics = (): Blocks => [
  '# Metrics',
  'Each agent serves Prometheus metrics at `/metrics`, on the address of [`--http`](agent.md#flags-and-variables). ' +
    'Values are read at each scrape. [Monitoring](../guides/monitoring.md#use-prometheus-and-grafana) has the setup, alerts and a dashboard.',
  fenced('sh', 'curl -s http://127.0.0.1:7080/metrics | grep ^shoal_'),
  table(['metric', 'type', 'labels', 'meaning'], metricsRegistry.getMetricsAsArray().map(row)),
  'The agent also reports its own process, by the usual `process_*` and `nodejs_*` metrics of the Prometheus client for Node.js.',
  '## Queries over several agents',
  'Every agent reports all hosts, services and certificates of the mesh, so take the highest value of those. ' +
    'Restarts, requests, DNS queries and `process_*` belong to one agent, so add those up.',
  fenced(
    'promql',
    'max by (service) (shoal_service_tasks_desired) - max by (service) (shoal_service_tasks_running)',
    'sum by (service) (increase(shoal_service_task_restarts_total[1h]))',
  ),
];
