/**
 * Matches Docker's error when it cannot create a network or publish a port because a reload of the firewall
 * has deleted its chains.
 */
export const IPTABLES_CHAIN_ERROR =
  /No chain\/target\/match by that name|Failed to program (?:NAT|FILTER) chain/i;
