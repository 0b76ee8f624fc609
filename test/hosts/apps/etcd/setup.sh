mv /usr/bin/etcd /usr/bin/etcdctl /usr/local/bin/
