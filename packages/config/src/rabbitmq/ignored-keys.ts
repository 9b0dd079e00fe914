/**
 * RabbitMQ's settings that are ignored although an operator or a client can notice that. Earlier releases started with
 * them, so each causes a warning with its full name and the node's actual behaviour. The test lists all other ignored
 * keys, with the reason why they make no difference.
 */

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
    key: /^log\.exchange\b/,
    settings: '`log.exchange`',
    instead: 'The log goes to the console, not to amq.rabbitmq.log. Use log.syslog or ctl log_tail_stream',
  },
  {
    key: /^log\.console\.(?:use_colors|color_esc_seqs)\b/,
    settings: '`log.console.use_colors`, `color_esc_seqs`',
    instead: 'The log has no colours',
  },
  {
    key: /^log\.(?:mirroring|upgrade|user)\.|^auth_ldap\.log$/,
    harmless: OFF,
    settings: 'the log categories `mirroring`, `upgrade` and `user`, `auth_ldap.log`',
    instead: 'These events go to the main log, at its level. For logins and changes of users, set log.audit.dir',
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
    instead: 'Failures are detected as net_ticktime and unreachable_node_timeout specify',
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
    key: /^management\b.*\.oauth_(?:initiated_logon|response)_type$/,
    harmless: /^(?:sp_initiated|code)$/,
    settings: '`oauth_initiated_logon_type`, `oauth_response_type`',
    instead: 'The console starts each sign-in itself, with the authorization code flow',
  },
  {
    key: /^auth_http\.authorization_failure_disclosure$/,
    harmless: OFF,
    settings: '`auth_http.authorization_failure_disclosure`',
    instead: 'Clients receive the standard refusal, without the reason that the backend gives',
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
    key: /\.(?:cert|dh|key\.\w+)$/,
    settings: '`cert`, `dh` and `key.*` of TLS options that are not in use',
    instead: 'Certificates, keys and Diffie-Hellman parameters are read only from certfile, keyfile and dhfile',
  },
  {
    key: /\.secure_renegotiate$/,
    harmless: ON,
    settings: '`secure_renegotiate = false`',
    instead: 'Insecure TLS renegotiation is refused',
  },
]
