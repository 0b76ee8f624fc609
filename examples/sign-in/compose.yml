name: auth

services:
  proxy:
    image: quay.io/oauth2-proxy/oauth2-proxy:v7.15.5
    environment:
      OAUTH2_PROXY_HTTP_ADDRESS: 0.0.0.0:4180
      OAUTH2_PROXY_PROVIDER: oidc
      OAUTH2_PROXY_OIDC_ISSUER_URL: ${ISSUER:-https://accounts.google.com}
      OAUTH2_PROXY_CLIENT_ID: ${CLIENT_ID:-shoal}
      OAUTH2_PROXY_CLIENT_SECRET_FILE: /run/secrets/client_secret
      OAUTH2_PROXY_COOKIE_SECRET_FILE: /run/secrets/cookie_secret
      OAUTH2_PROXY_EMAIL_DOMAINS: ${DOMAIN:-example.com}
      OAUTH2_PROXY_REDIRECT_URL: https://auth.${DOMAIN:-example.com}/oauth2/callback
      OAUTH2_PROXY_COOKIE_DOMAINS: .${DOMAIN:-example.com}
      OAUTH2_PROXY_WHITELIST_DOMAINS: .${DOMAIN:-example.com}
      OAUTH2_PROXY_REVERSE_PROXY: "true"
      OAUTH2_PROXY_SKIP_PROVIDER_BUTTON: "true"
      OAUTH2_PROXY_SET_XAUTHREQUEST: "true"
      # It answers whoever has signed in with 202, and sends the others to the issuer.
      OAUTH2_PROXY_UPSTREAMS: static://202
    secrets: [client_secret, cookie_secret]
    deploy:
      replicas: 2
      labels:
        shoal.host: auth.${DOMAIN:-example.com}:4180

secrets:
  client_secret: {file: client_secret.txt}
  cookie_secret: {file: cookie_secret.txt}
