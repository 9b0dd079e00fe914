/**
 * The table of all settings. The file parser, the command line, the environment and the reference page (CONFIG.md) are
 * all derived from it. A key has RabbitMQ's name wherever the meaning is the same.
 */

import type { QueueType } from '@warren/model'
import { FAILOVER_SETTINGS } from './cluster/failover-settings.ts'
import { FAILURE_DOMAIN_SETTINGS } from './cluster/failure-domain-settings.ts'
import { FORMATION_SETTINGS } from './cluster/formation-settings.ts'
import { INTER_NODE_TLS_SETTINGS } from './cluster/inter-node-tls.ts'
import { NODE_GROUP_SETTINGS } from './cluster/node-group-settings.ts'
import { PARTITION_SETTINGS } from './cluster/partition-settings.ts'
import { SITE_SETTINGS } from './cluster/site-settings.ts'
import { LOG_SETTINGS } from './logging/log-settings.ts'
import { BACKEND_SETTINGS } from './login/backend-settings.ts'
import { HTTP_BACKEND_SETTINGS } from './login/http-settings.ts'
import { LDAP_SETTINGS } from './login/ldap-settings.ts'
import { LOGIN_SETTINGS } from './login/login-settings.ts'
import { LOOPBACK_USERS } from './login/loopback-users.ts'
import { OAUTH2_SETTINGS } from './login/oauth2-settings.ts'
import { PROXY_SETTINGS } from './login/proxy-settings.ts'
import { SINGLE_SIGN_ON_SETTINGS } from './login/single-sign-on-settings.ts'
import { PLUGIN_LISTENER_SETTINGS } from './protocols/plugin-listeners.ts'
import { CLIENT_PROTOCOL_SETTINGS } from './protocols/protocol-settings.ts'
import { FIRST_BOOT_SETTINGS } from './settings/first-boot-settings.ts'
import { HTTP_ANSWER_SETTINGS } from './settings/http-answer-settings.ts'
import { HTTP_CONNECTION_SETTINGS } from './settings/http-connection-settings.ts'
import { LABEL_SETTINGS } from './settings/label-settings.ts'
import { LIMIT_SETTINGS } from './settings/limit-settings.ts'
import { LINK_SETTINGS } from './settings/link-settings.ts'
import { MANAGEMENT_SETTINGS } from './settings/management-settings.ts'
import { PASSWORD_SETTINGS } from './settings/password-settings.ts'
import { RESOURCE_SETTINGS } from './settings/resource-settings.ts'
import { TRACING_SETTINGS } from './settings/tracing-settings.ts'
import { VHOST_DEFAULT_SETTINGS } from './settings/vhost-default-settings.ts'
import { TLS_PORT_SETTINGS } from './tls/tls-ports.ts'
import { HOST, LISTENER_OR_SOCKET } from './values/address.ts'
import { binaryByteCount, byteCount, duration } from './values/amount.ts'
import { family, optional, single } from './values/setting.ts'
import { BOOLEAN, nodeName, oneOf, PORT, strict, text, wholeNumber, withWords } from './values/setting-type.ts'
import { RABBITMQ_VERSION, RELEASE } from './values/version.ts'

const LOCATORS = {
  'client-local': 'client-local',
  'min-masters': 'min-masters',
  balanced: 'min-masters',
  random: 'random',
} as const
const MIB = 1024 ** 2

/** `ownHost`: the host part of node names on this machine. */
export function settingsTable(ownHost: string) {
  return {
    ...identitySettings(ownHost),
    ...LISTENER_SETTINGS,
    ...MANAGEMENT_SETTINGS,
    ...HTTP_ANSWER_SETTINGS,
    ...HTTP_CONNECTION_SETTINGS,
    ...TLS_PORT_SETTINGS,
    ...PROTOCOL_SETTINGS,
    ...PLUGIN_LISTENER_SETTINGS,
    ...CLIENT_PROTOCOL_SETTINGS,
    ...LOGIN_SETTINGS,
    ...PROXY_SETTINGS,
    ...BACKEND_SETTINGS,
    ...HTTP_BACKEND_SETTINGS,
    ...OAUTH2_SETTINGS,
    ...SINGLE_SIGN_ON_SETTINGS,
    ...LDAP_SETTINGS,
    ...LIMIT_SETTINGS,
    ...FIRST_BOOT_SETTINGS,
    ...VHOST_DEFAULT_SETTINGS,
    ...PASSWORD_SETTINGS,
    ...CLUSTER_SETTINGS,
    ...FAILURE_DOMAIN_SETTINGS,
    ...NODE_GROUP_SETTINGS,
    ...SITE_SETTINGS,
    ...PARTITION_SETTINGS,
    ...FORMATION_SETTINGS,
    ...INTER_NODE_TLS_SETTINGS,
    ...RESOURCE_SETTINGS,
    ...LINK_SETTINGS,
    ...LABEL_SETTINGS,
    ...LOG_SETTINGS,
    ...TRACING_SETTINGS,
  }
}

export type SettingsTable = ReturnType<typeof settingsTable>

function identitySettings(ownHost: string) {
  return {
    nodeName: optional({
      type: nodeName(ownHost),
      defaultText: 'rabbit@ followed by the short host name',
      text: 'Node name, unique in its cluster. The other nodes must be able to resolve the part after the @.',
      flag: '--name <node>',
      environment: ['WARREN_NAME', 'RABBITMQ_NODENAME'],
    }),
    dataDirectory: optional({
      type: text('a directory', '/var/lib/warren/rabbit@localhost'),
      defaultText:
        '.warren/ followed by the node name, in the working directory; for the service, /var/lib/warren; in the image, a folder in its volume',
      text: "Directory for messages, metadata and the node's identity. Each node needs its own.",
      flag: '--data-dir <directory>',
      environment: ['WARREN_DATA_DIR'],
    }),
    ignoresRabbitmqData: single({
      type: BOOLEAN,
      default: false,
      text: "Lets a new node start empty beside RabbitMQ's data files, which it cannot read and leaves unchanged.",
      environment: ['WARREN_IGNORE_RABBITMQ_DATA'],
    }),
    configFile: optional({
      type: text('a file name', '/etc/warren/warren.conf'),
      text: 'Configuration file, in the format of `rabbitmq.conf`.',
      flag: '--config <file>',
      environment: ['WARREN_CONFIG'],
    }),
    cookieFile: optional({
      type: text('a file name', '/var/lib/warren/.erlang.cookie'),
      defaultText: '.erlang.cookie in the home directory',
      text: 'File with the secret that all nodes of a cluster and ctl share, with mode 0400 or 0600. It is created if it does not exist.',
      flag: '--cookie-file <file>',
      environment: ['WARREN_COOKIE_FILE', 'RABBITMQ_COOKIE_FILE'],
    }),
    pidFile: optional({
      type: text('a file name', '/run/warren/warren.pid'),
      text: 'File to which the node writes its process id, for `ctl wait` and `ctl stop`. It is removed when the node exits.',
      flag: '--pid-file <file>',
      environment: ['WARREN_PID_FILE', 'RABBITMQ_PID_FILE'],
    }),
    keepsPidFile: single({
      type: withWords(BOOLEAN, { 1: true, yes: true, 0: false, no: false }),
      default: false,
      text: 'Keeps the PID file when the node exits.',
      environment: ['RABBITMQ_KEEP_PID_FILE_ON_EXIT'],
    }),
    cookie: optional({
      type: text('the secret', 'SHAREDBYALL'),
      defaultText: 'the content of the cookie file',
      text: 'The shared secret itself, written to the cookie file if that is missing. An existing file of the service or of `--cookie-file` takes precedence.',
      environment: ['RABBITMQ_ERLANG_COOKIE'],
      isSecret: true,
    }),
  }
}

const LISTENER_SETTINGS = {
  amqpPort: optional({
    type: PORT,
    defaultText: '5672, or the ports in listeners.tcp',
    text: 'Port for AMQP clients; 0 picks a free port. Overrides all `listeners.tcp` keys except Unix domain sockets.',
    flag: '--amqp-port <port>',
    environment: ['WARREN_AMQP_PORT', 'RABBITMQ_NODE_PORT'],
  }),
  amqpHost: optional({
    type: HOST,
    defaultText: 'all interfaces, or the addresses in listeners.tcp',
    text: 'Address to listen on for AMQP clients. Overrides the addresses in all `listeners.tcp` keys. Listeners of other protocols use it unless their keys name an address.',
    flag: '--amqp-host <address>',
    environment: ['WARREN_AMQP_HOST', 'RABBITMQ_NODE_IP_ADDRESS'],
  }),
  tcpListeners: family({
    key: 'listeners.tcp',
    memberName: 'name',
    type: LISTENER_OR_SOCKET,
    defaultText: '5672 on all interfaces',
    text: 'AMQP listeners, each a port or an address and a port: `listeners.tcp.default = 5672`, `listeners.tcp.1 = 127.0.0.1:5672`. `listeners.tcp.local = unix:/run/warren-sockets/amqp.sock:0` opens a Unix domain socket, whose clients count as loopback clients. `listeners.tcp = none` disables them all.',
  }),
  isProxied: single({
    key: 'proxy_protocol',
    type: BOOLEAN,
    default: false,
    text: 'Whether AMQP connections start with a PROXY protocol header (version 1 or 2) from a load balancer. If so, connections without the header are refused.',
  }),
  resolvesHostNames: single({
    key: 'reverse_dns_lookups',
    type: BOOLEAN,
    default: false,
    isLenient: true,
    text: 'Whether lists of connections show host names in `host` and `peer_host`.',
  }),
  clusterPort: optional({
    key: 'distribution.listener.port_range.min',
    type: PORT,
    defaultText: 'the AMQP port + 20000',
    text: 'Port for inter-node traffic and ctl; 0 picks a free port.',
    flag: '--cluster-port <port>',
    environment: ['WARREN_CLUSTER_PORT', 'RABBITMQ_DIST_PORT'],
  }),
  clusterHost: optional({
    key: 'distribution.listener.interface',
    type: HOST,
    defaultText: 'all interfaces',
    text: 'Address to listen on for inter-node traffic and ctl.',
    flag: '--cluster-host <address>',
    environment: ['WARREN_CLUSTER_HOST'],
  }),
}

const PROTOCOL_SETTINGS = {
  heartbeatSeconds: single({
    key: 'heartbeat',
    type: duration('s', 0, 65535, 60),
    default: 60,
    text: 'Heartbeat timeout proposed to clients; 0 proposes no heartbeats.',
  }),
  frameMax: single({
    key: 'frame_max',
    type: withWords(binaryByteCount(4096, MIB, '131072'), { 0: MIB }),
    default: 131072,
    text: 'Maximum frame size proposed to clients.',
  }),
  channelMax: single({
    key: 'channel_max',
    aliases: ['max_channels_per_connection', 'max_channels'],
    type: withWords(wholeNumber(1, 65535, 2047), { 0: 65535 }),
    default: 2047,
    text: 'Maximum number of channels on one connection.',
  }),
  messageBytesMax: single({
    key: 'max_message_size',
    type: strict(byteCount(1, 512 * MIB, '134217728')),
    default: 128 * MIB,
    text: 'Maximum size of a message body. A larger message closes the channel with reply code 406.',
  }),
  handshakeTimeoutMs: single({
    key: 'handshake_timeout',
    type: withWords(duration('ms', 100, 600_000, 10_000), { infinity: 600_000 }),
    default: 10_000,
    text: 'Time that a client has to complete the AMQP handshake.',
  }),
  consumerTimeoutMs: single({
    key: 'consumer_timeout',
    type: withWords(duration('ms', 1, 1e12, 1_800_000), { infinity: undefined, undefined, false: undefined }),
    default: 1_800_000,
    text: 'Time that a delivery may stay unacknowledged before its channel is closed with reply code 406, or its consumer is cancelled.',
  }),
  consumerTimeoutResponse: single({
    key: 'consumer_timeout_response',
    type: oneOf({ close_channel: 'close_channel', notify_consumer: 'notify_consumer' } as const, 'notify_consumer'),
    default: 'close_channel' as const,
    text: "With `notify_consumer`, a consumer timeout cancels only that consumer and requeues all its deliveries. The channel is still closed for `basic.get`, and for a client without `consumer_cancel_notify`. RabbitMQ's default is `notify_consumer`.",
  }),
  dormantAfterMs: single({
    key: 'queue_dormant_after',
    type: withWords(duration('ms', 10, 1e12, 60_000), { infinity: undefined }),
    default: 60_000,
    text: 'Time within which an idle queue becomes dormant and gives its memory back.',
  }),
  unroutableBytesMax: single({
    key: 'unroutable_retention_limit',
    type: strict(byteCount(0, 1e15, '1GB')),
    default: 1_000_000_000,
    text: 'Maximum size of the dead-lettered, due and committed messages without a target that a node retains. Beyond it, the oldest are dropped. With 0, only queues with `retain-dropped` keep them.',
  }),
  waitingBytesMax: single({
    key: 'waiting_publishes_limit',
    type: strict(byteCount(0, 1e15, '2GiB')),
    default: 2_147_483_648,
    text: 'Maximum size of the publishes without confirms that wait on a node for unavailable queues. With 0, they wait only in memory, and are dropped when the node of their queue stops or is declared down, unless they were already in transit.',
  }),
  standbySyncBytesPerSecond: single({
    key: 'standby_sync_rate',
    type: strict(byteCount(65_536, 1e12, '50MB')),
    default: 50_000_000,
    text: 'Maximum bytes per second at which a node sends a standby node the messages of queues and streams that it lacks. New messages are not limited.',
  }),
  mirrorSyncBytesPerSecond: single({
    key: 'mirroring_sync_max_throughput',
    type: byteCount(0, 1e12, '50MB'),
    default: 0,
    isLenient: true,
    text: 'Maximum bytes per second at which a classic queue synchronises a mirror, unless confirms wait for that mirror; 0 means no limit.',
  }),
  defaultQueueType: single<QueueType>({
    key: 'default_queue_type',
    type: oneOf(
      {
        classic: 'classic',
        rabbit_classic_queue: 'classic',
        quorum: 'quorum',
        rabbit_quorum_queue: 'quorum',
        stream: 'stream',
        rabbit_stream_queue: 'stream',
      },
      'quorum',
    ),
    default: 'classic',
    text: 'Type of a queue that is declared without `x-queue-type` in a virtual host without a default type. Exclusive, auto-delete and transient queues are always classic.',
  }),
  reportedVersion: single<string | undefined>({
    key: 'reported_version',
    type: RELEASE,
    default: RABBITMQ_VERSION,
    text: "The RabbitMQ version that the node reports to clients, some of which enable features by product name and version. With `none` it reports Warren's own name and version.",
  }),
  loopbackUsers: LOOPBACK_USERS,
}

const CLUSTER_SETTINGS = {
  clusterName: optional({
    key: 'cluster_name',
    type: text('a name', 'production'),
    defaultText: 'the name of the first node',
    text: 'Cluster name, set when the cluster first starts. `ctl set_cluster_name` changes it later.',
  }),
  ...FAILOVER_SETTINGS,
  queueMasterLocator: single({
    key: 'queue_master_locator',
    aliases: ['queue_leader_locator'],
    type: { ...oneOf(LOCATORS, 'client-local'), nearest: () => 'client-local' as const }, // As in RabbitMQ.
    default: 'client-local' as const,
    text: 'The node that leads a new queue: the node of the declaring connection, the node with the fewest leaders, or a random node. The argument `x-queue-master-locator` takes precedence.',
  }),
}
