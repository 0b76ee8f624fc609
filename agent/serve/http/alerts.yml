# Alerts for Prometheus (rule_files: [alerts.yml]). Every agent reports the whole mesh, so the rules use the highest value.
groups:
  - name: shoal
    rules:
      - alert: ShoalHostFailed
        expr: max by (state) (shoal_hosts{state="failed"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} of the hosts cannot be reached'
          description: 'shoal host ls lists them. Other hosts run their tasks if they have the capacity. If a host is gone permanently, run shoal host rm NAME.'
      - alert: ShoalTasksMissing
        expr: max by (service) (shoal_service_tasks_running) < max by (service) (shoal_service_tasks_desired)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.service }} runs {{ $value }} tasks, fewer than it should'
          description: 'shoal why {{ $labels.service }} shows the reason.'
      - alert: ShoalUpdateStuck
        expr: max by (service) (shoal_service_update_waiting_seconds) > 600
        labels: { severity: warning }
        annotations:
          summary: 'the update of {{ $labels.service }} has replaced no task for {{ $value | humanizeDuration }}'
          description: 'shoal ps {{ $labels.service }} shows what the new tasks wait for; shoal rollback {{ $labels.service }} undoes the update.'
      - alert: ShoalJobFailed
        expr: max by (service) (shoal_job_last_run_failed) > 0
        labels: { severity: warning }
        annotations:
          summary: 'the last run of {{ $labels.service }} has failed'
          description: 'shoal job ls {{ $labels.service }} shows its runs, and shoal logs {{ $labels.service }} their output.'
      - alert: ShoalCertificateExpires
        expr: max by (name) (shoal_certificate_valid_seconds) < 345600
        labels: { severity: critical }
        annotations:
          summary: 'the certificate of {{ $labels.name }} expires in {{ $value | humanizeDuration }}'
          description: 'shoal domain ls shows why it was not renewed.'
