# from_file NAME...: sets each variable from the file that NAME_FILE names.
from_file() {
  for name; do
    eval "file=\${${name}_FILE:-}"
    [ -n "$file" ] || continue
    value=$(cat "$file")
    export "$name=$value"
    unset "${name}_FILE"
  done
}

# become USER COMMAND...: as root, gives way to the command as that user.
become() {
  user=$1
  shift
  [ "$(id -u)" != 0 ] || exec setpriv --reuid "$user" --regid "$user" --clear-groups "$@"
}
