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

volumes:
  data:

networks:
  shop:
    name: shop_default
    external: true
