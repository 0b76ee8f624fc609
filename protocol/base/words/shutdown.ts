/** The state that lists show for a host in an orderly shutdown. */
export const SHUTDOWN_STATE_WORDS = { reboot: 'rebooting', 'power-off': 'shutting down' } as const;
