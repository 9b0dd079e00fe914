/**
 * RabbitMQ's settings that are ignored although an operator or a client can notice that. Earlier releases started with
 * them, so each causes a warning with its full name and the node's actual behaviour. The test lists all other ignored
 * keys, with the reason why they make no difference.
 */
import { FIXED_LIMITS } from './fixed-limits.ts'

interface Difference {
  readonly key: RegExp
  /** Values that ask for the node's behaviour. */
  readonly harmless?: RegExp
  /** The keys, for the reference page. */
  readonly settings: string
  readonly instead: string
}

const ON = /^(?:true|on)$/i
const OFF = /^(?:false|off)$/i

/** The first match applies. */
export const DIFFERENCES: readonly Difference[] = [
  {
    key: /^log\.journald\b/,
    settings: '`log.journald`',
    instead: 'Under systemd, the journal receives the console log, which stays on',
  },
  {
    key: /^auth_ldap\.log$/,
    harmless: OFF,
    settings: '`auth_ldap.log`',
    instead: 'LDAP requests are not traced. For the outcome of each login, set log.user.level = info',
  },
  {
    key: /^(?:raft|stream)\.data_dir$/,
    settings: '`raft.data_dir`, `stream.data_dir`',
    instead: 'All data is in the data directory, which must have the space for it',
  },
  {
    key: /^consumer_disconnected_timeout$/,
    settings: '`consumer_disconnected_timeout`',
    instead: "A consumer's messages are requeued when its node is lost; see unreachable_node_timeout",
  },
  {
    key: /^raft\.adaptive_failure_detector\./,
    settings: '`raft.adaptive_failure_detector.*`',
    instead: 'Failures are detected as failover_timeout and unreachable_node_timeout specify',
  },
  {
    key: /^mnesia_table_loading_retry_/,
    settings: '`mnesia_table_loading_retry_*`',
    instead: 'A starting node waits for its cluster without a time limit',
  },
  {
    key: /^inet_dist_listen_m(?:in|ax)$|^stream\.replication\./,
    settings: '`inet_dist_listen_*`, `stream.replication.*`',
    instead: 'All inter-node traffic uses the port in distribution.listener.port_range.min',
  },
  {
    key: /^vm_memory_calculation_strategy$/,
    settings: '`vm_memory_calculation_strategy`',
    instead: 'Memory use is the resident set size',
  },
  {
    key: /^amqp1_0\.convert_/,
    harmless: ON,
    settings: '`amqp1_0.convert_*`',
    instead: 'Headers and application properties are always converted, as in RabbitMQ 4',
  },
  {
    key: /^management\b.*\.oauth_response_type$/,
    harmless: /^code$/,
    settings: '`oauth_response_type`',
    instead: 'The console uses the authorization code flow',
  },
  {
    key: /^management\.sample_retention_policies\b|\.filter_aggregated_queue_metrics_pattern$/,
    settings: 'retention and filters of statistics',
    instead: 'Statistics cover all queues, at fixed intervals. management.disable_stats turns their history off',
  },
  {
    key: /^web_\w+\.ws_opts\.compress$/,
    settings: '`ws_opts.compress` of WebSocket listeners',
    instead: 'WebSocket listeners do not compress messages',
  },
  {
    key: /^web_amqp\.cowboy_opts\.|\.max_empty_lines$/,
    settings: 'other `web_amqp.cowboy_opts.*`, `max_empty_lines`',
    instead: 'An upgrade request is limited to 32 KiB and by handshake_timeout',
  },
  {
    key: /tcp_listen_options\.(?:sndbuf|recbuf|priority|dontroute|raw|fd|port)$/,
    settings: 'socket options such as `sndbuf`, `recbuf` and `priority`',
    instead: 'Node.js cannot set these options, so sockets have the defaults of the operating system',
  },
  {
    key: /\.certs_keys\b/,
    settings: 'the TLS option `certs_keys`',
    instead: 'The node presents the certificate in certfile or cert',
  },
  {
    key: /\.hostname_verification$/,
    harmless: /^wildcard$/,
    settings: '`hostname_verification = none`',
    instead: 'With verify_peer, the host name is verified, and a wildcard certificate can match it',
  },
  {
    key: /^(?:ssl_options|management\.listener\.ssl_opts|(?:management|prometheus|web_\w+)\.(?:ssl|tls))\.honor_ecc_order$/,
    harmless: ON,
    settings: '`honor_ecc_order = false`',
    instead: 'honor_cipher_order also decides the order of elliptic curves',
  },
  {
    key: /\.secure_renegotiate$/,
    harmless: ON,
    settings: '`secure_renegotiate = false`',
    instead: 'Insecure TLS renegotiation is refused',
  },
  {
    key: /^listeners\.startup_delay$/,
    harmless: /^0$/,
    settings: '`listeners.startup_delay`',
    instead: 'The listeners open as soon as the node can serve clients',
  },
  {
    key: /^event_exchange\.runtime_parameters\.include_value$/,
    harmless: OFF,
    settings: '`event_exchange.runtime_parameters.include_value = true`',
    instead: 'Events never contain the value of a parameter',
  },
  ...FIXED_LIMITS.map(({ key, name, instead }) => ({ key, settings: `\`${name}\``, instead })),
]
