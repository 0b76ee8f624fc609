ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin/
mkdir -p /run/postgresql /var/lib/postgresql/data
chown postgres:postgres /run/postgresql /var/lib/postgresql/data
chmod 1777 /run/postgresql /var/lib/postgresql/data
rm -rf /usr/share/zoneinfo/right /usr/share/zoneinfo/posix /usr/share/postgresql/*/man
