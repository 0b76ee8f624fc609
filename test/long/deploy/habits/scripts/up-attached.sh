# `up` follows the logs until Ctrl-C
shop
shows 'interrupt "worker is up" $COMPOSE up worker; echo $?'
