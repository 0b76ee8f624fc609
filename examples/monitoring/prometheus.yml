global:
  scrape_interval: 5s

scrape_configs:
  - job_name: shoal
    dns_sd_configs:
      - names: [_metrics._tcp.hosts.shoal.internal]
        refresh_interval: 5s
    relabel_configs:
      - source_labels: [__address__]
        regex: agent\.(.+)\.hosts\.shoal\.internal.*
        target_label: instance

  - job_name: shop
    dns_sd_configs:
      - names: [_8000._tcp.shop_app]
        refresh_interval: 5s
