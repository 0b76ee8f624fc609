# Sends the output of the shop's services to the collector. Docker keeps a copy for `shoal logs`.
x-logging: &logging
  logging:
    driver: syslog
    options:
      syslog-address: udp://127.0.0.1:5514
      syslog-format: rfc5424
      tag: '{{index .ContainerLabels "shoal.service"}}'

services:
  web: *logging
  app: *logging
