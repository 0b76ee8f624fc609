# `run` returns the exit code and both streams of its command, and takes -e, -u, -w and --entrypoint
app 'entrypoint: [echo, entered]' 'command: [default]' 'environment: {A: file, C: file}'
prints '$COMPOSE run --rm app'
prints '$COMPOSE run --rm app --rm -e "a  b"'
prints '$COMPOSE run --rm --entrypoint "echo other" app'
prints '$COMPOSE run --rm --entrypoint "" app sh -c "echo out; echo err >&2; exit 7" 2>err; echo $?; grep -x -e out -e err err'
prints 'B=shell $COMPOSE run --rm -e A=1=2 -e B -u nobody -w /www --entrypoint sh app -c "echo \$A \$B \$C; id -u; pwd"'
fails '$COMPOSE run --rm --entrypoint typo app'
fails '$COMPOSE run --rm typo'
