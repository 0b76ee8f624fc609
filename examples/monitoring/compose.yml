name: monitoring

services:
  prometheus:
    image: prom/prometheus
    ports:
      - "9090:9090"
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - data:/prometheus
    networks:
      - shop
    x-shoal:
      metrics: true

  logs:
    image: balabit/syslog-ng:4.12.0
    entrypoint: [syslog-ng, --foreground, --no-caps]
    ports:
      - "5514:514/udp"
    volumes:
      - ./syslog-ng.conf:/etc/syslog-ng/syslog-ng.conf:ro
      - logs:/var/log/services

volumes:
  data:
  logs:

networks:
  shop:
    name: shop_default
    external: true
