/**
 * All labels `shoal.*`. Their names are a promise to users and to hosts of other versions.
 *
 * `npm run docs` writes docs/reference/labels.md from this file and `service-labels.ts`: each heading `// ##`
 * is a table, and the comment of each label under it is a row.
 */

export * from './service-labels.ts';

/**
 * The prefix of all labels. On the mesh itself, labels with this prefix hold the settings of
 * `docker swarm update`.
 */
export const LABEL_PREFIX = 'shoal.';
/** The prefix of the mesh's labels that revoke the invites of a role (rule T6). */
export const INVITE_ROTATION_LABEL_PREFIX = 'shoal.rotated.';
/**
 * The prefix of the labels by which operators confirm an attribute of a worker, such as `node.hostname`
 * (rule S3).
 */
export const CONFIRMED_ATTR_PREFIX = 'shoal.confirmed.';

// ## Set by users on hosts

/**
 * whether this host runs the proxy for domains: `true` or `false`. A worker runs it only if an operator has
 * set `true`, and then gets the keys of all certificates and the password hashes of all access rules.
 */
export const RUNS_PROXY_LABEL = 'shoal.ingress';
/**
 * the addresses that [public DNS](../guides/dns-and-cdns.md#let-shoal-manage-your-records) lists for this
 * host: IPv4, IPv6, or both with a comma
 */
export const PUBLIC_ADDRESS_LABEL = 'shoal.public-address';
/**
 * the site of this host, such as `home`. Hosts of one site reach each other at their own addresses, and all
 * hosts without the label form one site.
 */
export const HOST_SITE_LABEL = 'shoal.site';

// ## In `ContainerSpec.Labels`

/** marks a command of `shoal run` that starts only once its client has attached */
export const AWAITS_ATTACH_LABEL = 'shoal.attach'; // rule D13
/** on a command of `shoal run`: the databases whose server it runs, separated by commas */
export const RUNS_SERVER_OF_LABEL = 'shoal.server-of'; // rule D16
/** `x-shoal: {engine-socket: ...}`: `true` or `false` */
export const ENGINE_SOCKET_LABEL = 'shoal.engine-socket';
/** `x-shoal: {check: ...}`: port and path, such as `8080/healthz` */
export const HTTP_CHECK_LABEL = 'shoal.check'; // rule C31
/** the domains by which the check asks, such as `https://shop.example.com` */
export const CHECK_DOMAINS_LABEL = 'shoal.check-origins'; // rule C31
/** `x-shoal: {socket: ...}`: `read-only` */
export const READ_ONLY_SOCKET_LABEL = 'shoal.socket';
/** `privileged`: `true` or `false` */
export const PRIVILEGED_LABEL = 'shoal.privileged';
/** `network_mode`: `host`, `bridge` or `none` */
export const NETWORK_MODE_LABEL = 'shoal.network';
/** `pid`: `host` */
export const PID_MODE_LABEL = 'shoal.pid';
/** `ipc`: `host`, `private`, `shareable` or `none` */
export const IPC_LABEL = 'shoal.ipc';
/** `shm_size`, in bytes */
export const SHM_SIZE_LABEL = 'shoal.shm-size';
/** `volumes_from` and `service:NAME`, such as `network=shop_vpn volumes=shop_app:ro` */
export const JOINED_SERVICES_LABEL = 'shoal.joins';
/** `ports` with an address, such as `127.0.0.1:8080:80/tcp`, separated by commas */
export const PORT_ADDRESSES_LABEL = 'shoal.port-addresses';
/** all other options, as JSON of Docker's create call: `{"HostConfig":{"CpuShares":512}}` */
export const CREATE_OPTIONS_LABEL = 'shoal.create';
/** `build`: the id of the image, which hosts get from each other */
export const BUILT_IMAGE_ID_LABEL = 'shoal.built';
/**
 * `x-shoal: {schedule: ...}`: the cron expression of a service in the mode `replicated-job` or `global-job`
 */
export const SCHEDULE_LABEL = 'shoal.schedule'; // rule J5
/** `x-shoal: {timezone: ...}`: the time zone of the schedule; `UTC` by default */
export const TIMEZONE_LABEL = 'shoal.timezone';
/** `x-shoal: {timeout: ...}`: the seconds after which a scheduled task is stopped; 86400 by default */
export const JOB_TIMEOUT_LABEL = 'shoal.timeout';
/**
 * written by `shoal clone` and `shoal drill`: the original stack. Such containers reach only their clone and
 * DNS.
 */
export const CLONE_OF_LABEL = 'shoal.clone'; // rule Q2
/** written by each deploy: the mount of `docker.sock` leads to the mesh's Docker API */
export const MESH_DOCKER_SOCKET_LABEL = 'shoal.mesh-socket';

// ## In other places of a specification

/** label of a volume, for `x-shoal: {same_host: true}` */
export const SAME_HOST_LABEL = 'shoal.same-host';
/** label of an anonymous volume, for `x-shoal: {data: true}` or `false` at its mount */
export const VOLUME_DATA_LABEL = 'shoal.data';
/** label of a volume, for `x-shoal: {shared: true}` */
export const SHARED_VOLUME_LABEL = 'shoal.shared';
/** driver option of a network attachment, for `internal: true` */
export const INTERNAL_NETWORK_OPTION = 'shoal.internal';
/**
 * label of a host, for `docker node demote` and `promote`: with `worker` it does not meet
 * `node.role==manager`; its rights stay
 */
export const NODE_ROLE_LABEL = 'shoal.role';
/** label of a host, for the name that a Docker client has given to the node */
export const NODE_NAME_LABEL = 'shoal.name';
/** in a constraint: keeps clones and published ports away from hosts without the overlay network */
export const NEEDED_FEATURE_LABEL = 'shoal.needs';

// ## On containers

/** name of the service */
export const SERVICE_NAME_LABEL = 'shoal.service';
/** id of the service */
export const SERVICE_ID_LABEL = 'shoal.service.id';
/** name of the task without its stack, such as `web.2`; also the variable `SHOAL_TASK` */
export const TASK_NAME_LABEL = 'shoal.task';
/** name of the host; also the variable `SHOAL_HOST` */
export const HOST_NAME_LABEL = 'shoal.node';
/** id of the host */
export const HOST_ID_LABEL = 'shoal.host';
/** id of the mesh; an agent touches only containers of its own mesh and host */
export const MESH_ID_LABEL = 'shoal.mesh';
/** the slot and the version of the service that the container runs */
export const CLAIM_LABEL = 'shoal.claim';
/** the name that the container was created with */
export const CONTAINER_NAME_LABEL = 'shoal.container';
/** `true` if `volumes_from` gives it an anonymous volume that outlives updates */
export const BORROWS_VOLUME_LABEL = 'shoal.borrows-data';
/**
 * the paths of its anonymous volumes, as JSON: `true` for those that outlive updates, `null` for those that
 * do not, and `false` if that depends on what its task writes
 */
export const ANONYMOUS_VOLUMES_LABEL = 'shoal.unnamed';
/** the files and folders that its bind mounts led to at its start, as JSON */
export const MOUNTED_FOLDERS_LABEL = 'shoal.folders';
/**
 * the start period that the service or image sets, in nanoseconds, if 0.7 has given the container another one
 */
export const GIVEN_START_PERIOD_LABEL = 'shoal.given-start-period';
/** the containers whose network, processes or volumes this one shares, if any */
export const JOINED_CONTAINERS_LABEL = 'shoal.joined';

// ## On the engine's other objects

/** the container of the proxy for domains */
export const PROXY_CONTAINER_LABEL = 'shoal.proxy';
/** a container of restic; the value names its backup, if it makes one */
export const RESTIC_LABEL = 'shoal.restic';
/** the host's bridge network for tasks; the value is its subnet */
export const BRIDGE_SUBNET_LABEL = 'shoal.network';
/** an image that `shoal deploy` has built */
export const BUILT_IMAGE_LABEL = 'shoal.image';
/**
 * an image that `shoal compose build` has built with arguments that its file does not have; the value is its
 * name
 */
export const EXTRA_BUILD_ARGS_LABEL = 'shoal.extra-args';
/** the image of `npm start` */
export const DEMO_IMAGE_LABEL = 'shoal.demo';
