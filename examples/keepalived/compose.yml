services:
  keepalived:
    image: keepalived:local
    build: .
    command: [keepalived, --dont-fork, --log-console, --vrrp, --pid=/keepalived.pid, --vrrp_pid=/vrrp.pid, -f, /keepalived.conf]
    network_mode: host
    cap_add: [NET_ADMIN]
    configs: [{source: keepalived, target: /keepalived.conf}]
    deploy: {mode: global}

configs:
  keepalived:
    content: |
      global_defs {
        script_user root
      }
      vrrp_script proxy {
        script "/bin/busybox wget -q -T 2 -O /dev/null http://127.0.0.1/.well-known/shoal-health"
        interval 2
        fall 2
      }
      vrrp_instance shoal {
        state BACKUP
        nopreempt
        interface ${INTERFACE:-eth0}
        virtual_router_id 51
        virtual_ipaddress {
          ${FLOATING_ADDRESS:-192.168.1.250}
        }
        track_script {
          proxy
        }
      }
