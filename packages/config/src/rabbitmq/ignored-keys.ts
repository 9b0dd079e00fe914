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
    key: /^log\.|^auth_ldap\.log$/,
    settings: 'other `log.*` keys, `auth_ldap.log`',
    instead: 'The node logs only to standard output, as log.console.level and log.console.formatter specify',
  },
  {
    key: /^http_dispatch\.access_log_dir$/,
    settings: '`http_dispatch.access_log_dir`',
    instead: 'The access log needs management.http_log_dir',
  },
  {
    key: /^(?:raft|stream)\.data_dir$/,
    settings: '`raft.data_dir`, `stream.data_dir`',
    instead: 'All data is in the data directory, which must have the space for it',
  },
  {
    key: /^reverse_dns_lookups$/,
    settings: '`reverse_dns_lookups`',
    instead: 'Connections are shown with IP addresses',
  },
  {
    key: /^(?:cluster_tags|node_tags|product)\.|^motd_file$|^management\.oauth_resource_servers\..*\.label$/,
    settings: '`cluster_tags.*`, `node_tags.*`, `product.*`, `motd_file`, a sign-in `label`',
    instead: 'The node does not show these texts',
  },
  {
    key: /^quorum_queue\.member_placement_tag$/,
    settings: '`quorum_queue.member_placement_tag`',
    instead: 'Replicas are spread by the zone and machine of each node',
  },
  {
    key: /\.auto_remove$/,
    settings: '`auto_remove = false` of quorum queues',
    instead: 'A node that is removed from the cluster loses its replicas',
  },
  {
    key: /^mirroring_sync_max_throughput$/,
    harmless: /^0$/,
    settings: '`mirroring_sync_max_throughput`',
    instead: 'Mirrors are synchronised without this rate limit',
  },
  {
    key: /^consumer_disconnected_timeout$|^raft\.adaptive_failure_detector\./,
    settings: '`consumer_disconnected_timeout`, `raft.adaptive_failure_detector.*`',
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
    key: /^event_exchange\.protocol$/,
    settings: '`event_exchange.protocol`',
    instead: 'Events are AMQP 0-9-1 messages, with their fields in the headers',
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
    instead: 'Clients do not receive the reason that the backend gives for a refusal',
  },
  {
    key: /^collect_statistics_interval$|^management\.sample_retention_policies\b|\.management_metrics_collection$|\.filter_aggregated_queue_metrics_pattern$/,
    settings: 'intervals, retention and filters of statistics',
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
    key: /tcp_listen_options\.(?:sndbuf|recbuf|tos|priority|dontroute|linger\.\w+|fd|port)$/,
    settings: 'socket options such as `sndbuf`, `recbuf` and `tos`',
    instead: 'Sockets have the defaults of the operating system',
  },
  {
    key: /tcp_listen_options\.send_timeout$/,
    harmless: /^infinity$/,
    settings: '`send_timeout`, except for MQTT',
    instead: 'A slow reader is not disconnected after this time',
  },
  {
    key: /^tcp_listen_options$/,
    settings: '`tcp_listen_options` with raw options',
    instead: 'The whole list is ignored. Remove its raw options',
  },
  {
    key: /\.(?:cert|key\.\w+)$/,
    settings: 'the TLS options `cert` and `key.*`',
    instead: 'Certificates and keys are read only from certfile and keyfile',
  },
  {
    key: /\.(?:dh|dhfile)$/,
    settings: 'the TLS options `dh` and `dhfile`',
    instead: 'TLS does not use these Diffie-Hellman parameters',
  },
  {
    key: /\.secure_renegotiate$/,
    harmless: ON,
    settings: '`secure_renegotiate = false`',
    instead: 'Insecure TLS renegotiation is refused',
  },
  {
    key: /\.hostname_verification$/,
    harmless: /^wildcard$/,
    settings: '`hostname_verification = none`',
    instead: 'With verify_peer, the host name is verified, and wildcard certificates are accepted',
  },
]
