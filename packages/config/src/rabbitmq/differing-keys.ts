/** The keys that take effect, but whose default or meaning differs from RabbitMQ's. CONFIG.md and `--check` list them. */

interface DifferingKey {
  /** A default applies if none of these keys is given, and a meaning if one is. */
  readonly keys: readonly string[]
  readonly kind: 'default' | 'meaning'
  readonly warren: string
  /** In 4.2, unless the text names a release. */
  readonly rabbitmq: string
  /** The default matters only if a given key or an enabled plugin matches. */
  readonly feature?: RegExp
}

export const DIFFERING_KEYS: readonly DifferingKey[] = [
  {
    keys: ['vm_memory_high_watermark.relative', 'vm_memory_high_watermark.absolute'],
    kind: 'default',
    warren: '0.4 of the memory',
    rabbitmq: '0.6, and 0.4 before 4.0',
  },
  { keys: ['max_message_size'], kind: 'default', warren: '128 MiB', rabbitmq: '16 MiB, and 128 MiB before 4.0' },
  {
    keys: ['cluster_partition_handling'],
    kind: 'default',
    warren: 'auto, with which at most one side of a partition serves',
    rabbitmq: 'ignore',
  },
  {
    keys: ['disk_free_limit.absolute', 'disk_free_limit.relative'],
    kind: 'default',
    warren: '80 MiB',
    rabbitmq: '50 MB',
  },
  { keys: ['net_ticktime'], kind: 'default', warren: '5 s', rabbitmq: '60 s' },
  { keys: ['log.file', 'log.console'], kind: 'default', warren: 'the console or the journal', rabbitmq: 'a file' },
  {
    keys: ['management.tcp.port', 'management.ssl.port'],
    kind: 'default',
    warren: '15672 is open without a plugin',
    rabbitmq: 'it opens with rabbitmq_management',
  },
  {
    keys: ['prometheus.tcp.port', 'prometheus.ssl.port'],
    kind: 'default',
    warren: '15692 is open without a plugin, but then only on 127.0.0.1',
    rabbitmq: 'it opens with rabbitmq_prometheus',
  },
  {
    keys: ['consumer_timeout_response'],
    kind: 'default',
    warren: 'close_channel',
    rabbitmq: 'notify_consumer from 4.3',
    feature: /^consumer_timeout$/,
  },
  {
    keys: ['cluster_formation.discovery_retry_limit', 'cluster_formation.discovery_retry_interval'],
    kind: 'default',
    warren: '10 attempts, 0.5 s apart',
    rabbitmq: '30 attempts, 1 s apart',
    feature: /^cluster_formation\./,
  },
  {
    keys: ['ssl_options.honor_cipher_order'],
    kind: 'default',
    warren: 'true',
    rabbitmq: 'false',
    feature: /^ssl_options\./,
  },
  { keys: ['mqtt.durable_queue_type'], kind: 'default', warren: 'quorum', rabbitmq: 'classic', feature: /mqtt/ },
  {
    keys: ['mqtt.mailbox_soft_limit'],
    kind: 'default',
    warren: '4 MiB of messages',
    rabbitmq: '200 messages',
    feature: /mqtt/,
  },
  {
    keys: ['mqtt.tcp_listen_options.send_timeout'],
    kind: 'default',
    warren: 'no limit',
    rabbitmq: '15 s',
    feature: /mqtt/,
  },
  { keys: ['auth_ldap.timeout'], kind: 'default', warren: '15 s', rabbitmq: 'no limit', feature: /^auth_ldap\./ },
  {
    keys: ['auth_oauth2.verify_issuer'],
    kind: 'default',
    warren: "a token's iss claim must be the issuer",
    rabbitmq: 'the claim is not checked',
    feature: /^auth_oauth2\./,
  },
  {
    keys: ['auth_oauth2.discovery.verify_issuer', 'auth_oauth2.discovery.verify_https_endpoints'],
    kind: 'default',
    warren: 'false',
    rabbitmq: 'true from 4.4',
    feature: /^auth_oauth2\.issuer$/,
  },
  {
    keys: ['net_ticktime'],
    kind: 'meaning',
    warren: 'an unreachable node keeps its transient queues for this time and unreachable_node_timeout',
    rabbitmq: 'it is down after about this time',
  },
  {
    keys: ['cluster_partition_handling'],
    kind: 'meaning',
    warren:
      "with ignore, a minority refuses changes to definitions; autoheal keeps the losing side's messages and definitions",
    rabbitmq: 'with Mnesia, both sides accept changes, and autoheal discards those of the losing side',
  },
  {
    keys: ['disk_free_limit.absolute', 'disk_free_limit.relative'],
    kind: 'meaning',
    warren: 'at least 80 MiB applies',
    rabbitmq: 'any value applies',
  },
  {
    keys: ['vm_memory_high_watermark.relative'],
    kind: 'meaning',
    warren: 'with little memory, 0.4 or more is raised, up to 0.7, until it gives 192 MiB',
    rabbitmq: 'the fraction always applies',
  },
  {
    keys: [
      'mqtt.listeners.tcp',
      'mqtt.listeners.ssl',
      'stomp.listeners.tcp',
      'stomp.listeners.ssl',
      'stream.listeners.tcp',
      'stream.listeners.ssl',
      'web_mqtt.tcp.port',
      'web_mqtt.ssl.port',
      'web_stomp.tcp.port',
      'web_stomp.ssl.port',
    ],
    kind: 'meaning',
    warren: 'the key opens the port',
    rabbitmq: 'the port opens only if its plugin is enabled',
  },
  {
    keys: ['connection_max'],
    kind: 'meaning',
    warren: 'the connections of all protocols count',
    rabbitmq: 'only AMQP connections count',
  },
  {
    keys: ['loopback_users'],
    kind: 'meaning',
    warren: "a request through an HTTP proxy, or from another site's web page, is not local",
    rabbitmq: 'only the address of the connection counts',
  },
  {
    keys: ['auth_mechanisms'],
    kind: 'meaning',
    warren: 'ANONYMOUS is offered only to AMQP 1.0 clients',
    rabbitmq: 'it is offered to AMQP 0-9-1 clients too',
  },
  {
    keys: ['ssl_options.crl_check'],
    kind: 'meaning',
    warren: 'every value needs a file with the revocation list of each CA in the chain',
    rabbitmq:
      "lists can be fetched over HTTP, peer checks only the client's certificate, and best_effort accepts a missing list",
  },
  {
    keys: ['management.rates_mode'],
    kind: 'meaning',
    warren: 'detailed is the same as basic',
    rabbitmq: 'detailed adds rates by channel and queue',
  },
]

/** One line for each difference that applies to a configuration with these keys and plugins. */
export function differencesFromRabbitmq(givenKeys: readonly string[], plugins: readonly string[]): readonly string[] {
  return DIFFERING_KEYS.flatMap(({ keys, kind, warren, rabbitmq, feature }) => {
    const given = keys.filter((key) => givenKeys.includes(key))
    const comparison = `${warren} (RabbitMQ: ${rabbitmq})`
    if (kind === 'meaning') return given.length === 0 ? [] : `${given.join(', ')}: ${comparison}`
    const isUsed = feature === undefined || [...givenKeys, ...plugins].some((name) => feature.test(name))
    return given.length === 0 && isUsed ? `the default of ${keys[0]}: ${comparison}` : []
  })
}
