mkdir -p /prometheus
chown nobody:nobody /prometheus
