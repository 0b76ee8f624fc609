# `up` follows the logs until Ctrl-C
shop
prints 'interrupt "worker is up" $COMPOSE up worker; echo $?'
does ': after Ctrl-C'
