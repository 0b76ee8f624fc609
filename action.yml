name: Set up shoal
description: Installs the shoal command, and connects it to your hosts with a deployer's SSH key.

inputs:
  hosts:
    description: Addresses of your hosts, such as `ssh://shoal@h1 ssh://shoal@h2`. At least one must answer.
    required: true
  key:
    description: The private SSH key of a user from `shoal user add`, without a passphrase.
    required: true
  known-hosts:
    description: The public keys of your hosts, as `ssh-keyscan h1 h2` prints them.
    required: true

runs:
  using: composite
  steps:
    - shell: bash
      run: bash "$GITHUB_ACTION_PATH/cli/install/action.sh"
      # Inputs are passed as variables, so the shell never reads them as code.
      env:
        INPUT_HOSTS: ${{ inputs.hosts }}
        INPUT_KEY: ${{ inputs.key }}
        INPUT_KNOWN_HOSTS: ${{ inputs.known-hosts }}
        ACTION_RELEASES: ${{ github.server_url }}/${{ github.action_repository || github.repository }}/releases
