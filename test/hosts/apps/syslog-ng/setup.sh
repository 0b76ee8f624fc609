mkdir -p /var/lib/syslog-ng
