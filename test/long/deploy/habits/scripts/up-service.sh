# `up -d SERVICE` takes its dependencies along, and leaves the others alone
shop
does '$COMPOSE up -d web'
does '$COMPOSE up -d worker'
does 'RELEASE=2 $COMPOSE up -d web'
does 'RELEASE=2 $COMPOSE up -d --force-recreate web'
fails '$COMPOSE up -d web typo'
