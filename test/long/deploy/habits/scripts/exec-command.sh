# `exec` returns the exit code and both streams of its command, and takes -e, -u and -w
shop
does '$COMPOSE up -d worker'
prints '$COMPOSE exec -T worker sh -c "echo out; echo err >&2; exit 7" 2>err; echo $?; grep -x -e out -e err err'
prints '$COMPOSE exec worker sh -c "test -t 0 || test -t 1 || echo no terminal"'
prints 'B=shell $COMPOSE exec -T -e A=1=2 -e B -u nobody -w /www worker sh -c "echo \$A \$B; id -u; pwd"'
prints '$COMPOSE exec -T worker echo -T -f --help --json -- "a  b"'
prints '$COMPOSE exec -T worker typo >&2; echo $?'
fails '$COMPOSE exec -T web true'
fails '$COMPOSE exec -T typo true'
