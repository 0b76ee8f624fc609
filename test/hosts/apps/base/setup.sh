for tool in $(busybox --list); do
  [ -e "/usr/bin/$tool" ] || busybox ln -s busybox "/usr/bin/$tool"
done
for user in root:0 www-data:33 haproxy:99 nginx:101 mysql:997 redis:998 postgres:999 nobody:65534; do
  echo "${user%:*}:x:${user#*:}:${user#*:}::/tmp:/bin/sh" >> /etc/passwd
  echo "${user%:*}:x:${user#*:}:" >> /etc/group
done
printf 'passwd: files\ngroup: files\nhosts: files dns\n' > /etc/nsswitch.conf
mkdir -p /dev /run /var /tmp /docker-entrypoint-initdb.d
chmod 1777 /tmp
ln -s /run /var/run
