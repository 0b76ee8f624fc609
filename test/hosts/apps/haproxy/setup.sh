mkdir -p /var/lib/haproxy
chown haproxy:haproxy /var/lib/haproxy
mkdir -p /usr/local/etc/haproxy
