/**
 * The labels `shoal.*` of services. Each needs a class in `label-classes.ts`. Import them from `labels.ts`.
 */

// ## Set by users on services

/**
 * Domains that the proxies serve for this service, with HTTPS. Write it under `deploy.labels`, where a change
 * replaces no container, or under `labels`. [Domains and
 * HTTPS](../guides/domains-and-https.md#choose-a-port-path-or-redirect) has its forms.
 */
export const DOMAINS_LABEL = 'shoal.host';
/**
 * the [access rule](../guides/domains-and-https.md#restrict-access) for all domains of the service, such as
 * `staff, only /admin` or `staff, except /api/health`; `public`: none
 */
export const DOMAIN_ACCESS_LABEL = 'shoal.access';
/**
 * [`compress`, `sticky`, `strip-path` and `https-task`](../guides/domains-and-https.md#set-proxy-options),
 * with commas; `sticky=a.example.com/api` is for one route
 */
export const PROXY_OPTIONS_LABEL = 'shoal.proxy-options';

// ## In `Labels` of a ServiceSpec

/** `expose`: the port of domains that name none, unless the first published port may serve HTTP */
export const DEFAULT_ROUTE_PORT_LABEL = 'shoal.default-port';
/**
 * `expose`: its TCP ports, such as `80,8000-8010`, unless `shoal.default-port` has the only one. `none` for
 * `expose: []`: new tasks need not listen.
 */
export const LISTEN_PORTS_LABEL = 'shoal.listens'; // rule C57
/** `x-shoal: {allow_other_writers: true}`: tasks wait for no other writer of their volumes */
export const ALLOW_OTHER_WRITERS_LABEL = 'shoal.allow-other-writers'; // rule D16
/** `:z` and `:Z`: the sources of bind mounts that get an SELinux label, as in `{"/srv/db":"Z"}` */
export const SELINUX_LABEL = 'shoal.selinux';
/** `x-shoal: {metrics: true}`: the tasks may read the metrics of all agents */
export const READS_METRICS_LABEL = 'shoal.metrics';
/** `x-shoal: {once: ...}`: `true` or `false` */
export const RUN_ONCE_LABEL = 'shoal.once'; // rule C67
/** `x-shoal: {runs: ...}`: `once`, `changed` or `always` */
export const RUN_POLICY_LABEL = 'shoal.runs'; // rule C67
/**
 * written by the deploy of a file for a service without `restart` or `deploy`: a task that exits with code 0
 * has finished
 */
export const DONE_ON_EXIT_LABEL = 'shoal.finishes'; // rule C67
/** `build`: the checksum of the sources, and the id of the image that was built from them */
export const BUILD_CHECKSUM_LABEL = 'shoal.sources'; // rule N20
/** `x-shoal: {autoscale: ...}`: such as `max=8,cpus=0.6` */
export const AUTOSCALE_LABEL = 'shoal.autoscale'; // rule U20
/** `x-shoal: {rebalance: ...}`: `true` or `false` */
export const REBALANCE_LABEL = 'shoal.rebalance'; // rule C43
/** `x-shoal: {site: ...}` of the file: the site at which the service prefers to run */
export const STACK_SITE_LABEL = 'shoal.site'; // rule C61
/** `x-shoal: {unhealthy: ...}`: `restart` or `keep` */
export const UNHEALTHY_POLICY_LABEL = 'shoal.unhealthy'; // rule C53
/** `x-shoal: {watch_requests: ...}`: `true` or `false` */
export const WATCH_REQUESTS_LABEL = 'shoal.watch-requests'; // rule C29
/** set if the file's `update_config` has no `parallelism`, for which Docker's format has 1 */
export const OVERLAPS_LABEL = 'shoal.overlaps'; // rule C97
/** `x-shoal: {update: ...}`: `false`, or settings such as `every=1h,min_age=1d,with_volumes` */
export const AUTO_UPDATE_LABEL = 'shoal.update'; // rule I1
/**
 * `x-shoal: {backup: ...}` of the file and of its volumes: a list in JSON, with [one entry for each
 * backup](limits.md#back-up)
 */
export const BACKUP_LABEL = 'shoal.backup'; // rule G1
/**
 * `x-shoal: {copies: ...}` at its volumes: settings such as `shop_data:copies=1,failover=auto,every=1m`,
 * separated by `;`. `failover=auto` here stands for `failover: unfenced`.
 */
export const STANDBY_LABEL = 'shoal.copies'; // rule F1
/**
 * `x-shoal: {failover: fenced}` at its volumes: their names, separated by commas. `shoal.copies` has their
 * other settings.
 */
export const FENCED_LABEL = 'shoal.fenced'; // rule F8
/**
 * `x-shoal: {max_pause: ...}` at its volumes: such as `shop_data=10s`, separated by commas. `shoal.copies`
 * has their other settings.
 */
export const MAX_SYNC_PAUSE_LABEL = 'shoal.max-pause'; // rule M5
/**
 * `x-shoal: {shared: true}` at its bind mounts, and at volumes that bind a folder: the paths, as a list in
 * JSON
 */
export const SHARED_FOLDERS_LABEL = 'shoal.shared-folders'; // rule D26
/**
 * `x-shoal: {data: true}` at its bind mounts, and written by each deploy: the [system paths that hold its
 * data](../guides/volumes.md#keep-data-in-a-system-folder), as a list in JSON
 */
export const DATA_FOLDERS_LABEL = 'shoal.data-folders'; // rule D6
/**
 * written by each deploy: the folders that it reads and that a service of its file writes, as a list in JSON.
 * It runs on their host.
 */
export const READS_FOLDERS_LABEL = 'shoal.reads-folders'; // rule D6
/** written by each deploy: the mount point that hosts have for each shared folder, as JSON */
export const SHARED_MOUNT_POINTS_LABEL = 'shoal.mount-points';
/** `x-shoal: {drill: ...}` of the file: its settings as JSON, with `timeoutMs` for `timeout` */
export const DRILL_SETTINGS_LABEL = 'shoal.drill'; // rule Q6
/** `depends_on`: `SERVICE:CONDITION[:restart][:optional]`, separated by commas */
export const DEPENDS_ON_LABEL = 'shoal.depends-on';
/** `pull_policy`: `always`, `missing` or `never` */
export const PULL_POLICY_LABEL = 'shoal.pull-policy';
/** `external` volumes of the service, separated by commas: all replicas use the same ones */
export const EXTERNAL_VOLUMES_LABEL = 'shoal.external'; // A mark in the mounts would replace containers.
/** the numbers that the mesh has chosen for ports of Docker's clients, separated by commas */
export const CHOSEN_PORTS_LABEL = 'shoal.chosen-ports';
/** the ports that say `mode: ingress`, or `none`; the others open only where the service belongs */
export const INGRESS_PORTS_LABEL = 'shoal.ingress-ports'; // rule E1
/** `attachable`: those of its networks that plain containers may join, separated by commas */
export const ATTACHABLE_NETWORKS_LABEL = 'shoal.attachable';
/** `driver_opts: {encrypted: ...}`: those of its networks that need encryption, separated by commas */
export const ENCRYPTED_NETWORKS_LABEL = 'shoal.encrypted';
/** written by a deploy if all networks of the service are internal: its tasks need the overlay network */
export const ENCLOSED_LABEL = 'shoal.enclosed'; // rule D10
/** the routes of `shoal domain add`; a deploy keeps them */
export const ADDED_ROUTES_LABEL = 'shoal.exposed';
/** the proxy options of `shoal domain add`; a deploy keeps them */
export const ADDED_PROXY_OPTIONS_LABEL = 'shoal.exposed-options';
/** the access rule in force, from `shoal.access` or `shoal domain add --access` */
export const EFFECTIVE_ACCESS_LABEL = 'shoal.locked'; // rule E17
/** written by `shoal stop`: the service runs no task. A deploy removes it. */
export const STOPPED_LABEL = 'shoal.stopped'; // rule C50
/** marks the one-off service of `shoal run`, and names the original service */
export const ONE_OFF_LABEL = 'shoal.run';
/** marks a command that an admin has started with `shoal compose run`; no deployer may enter it */
export const ADMIN_ONE_OFF_LABEL = 'shoal.run-by-admin'; // rule A8
