/**
 * The limits that RabbitMQ 4.3.6 to 4.4.2 made configurable, and that are fixed in Warren. A value in `rabbitmq.conf` below
 * RabbitMQ's default is a restriction that the operator relies on, so the node refuses to start. A higher value only
 * causes a warning, because it restricts clients no more than a file without the key does.
 */

interface FixedLimit {
  readonly name: string
  readonly key: RegExp
  readonly rabbitmqDefault: number
  /** Completes "a limit on ...". */
  readonly subject: string
  /** Warren's own limit. */
  readonly instead: string
}

function limit(name: string, rabbitmqDefault: number, subject: string, instead: string): FixedLimit {
  return { name, key: new RegExp(`^${name.replaceAll('.', '\\.')}$`), rabbitmqDefault, subject, instead }
}

const HTTP_GET = 'One request gets messages until they have 64 MiB'

export const FIXED_LIMITS: readonly FixedLimit[] = [
  limit(
    'channel_tx_message_max',
    10_000,
    'the messages in a transaction',
    'A commit may publish 500,000 messages, and a connection may hold 256 MiB of uncommitted messages',
  ),
  limit('policies.max_name_length', 1024, 'the names of policies', "A policy's name may have 1,024 bytes"),
  limit('policies.max_definition_size', 65_536, 'the size of policies', 'A policy may have 1 MiB'),
  limit(
    'runtime_parameters.global.max_name_length',
    1024,
    'the names of global parameters',
    "A parameter's name may have 1,024 bytes",
  ),
  limit(
    'runtime_parameters.global.max_value_size',
    131_072,
    'the size of global parameters',
    'A parameter may have 1 MiB',
  ),
  limit('management.polling_consumer.max_messages', 1000, 'the messages that one HTTP request gets', HTTP_GET),
  limit('management.polling_consumer.max_payload_bytes', 67_108_864, 'the bytes that one HTTP request gets', HTTP_GET),
  limit(
    'mqtt.max_topic_filters_per_packet',
    512,
    'the topic filters in an MQTT packet',
    'A packet may have 10,000 topic filters, or 2,000 in a persistent session',
  ),
  limit(
    'mqtt.max_user_properties_per_packet',
    512,
    'the user properties in an MQTT packet',
    'A packet may have 1,000 user properties',
  ),
  limit('stomp.max_prefetch_count', 4000, 'the prefetch count of STOMP clients', 'A prefetch count may be 65,535'),
  limit(
    'auth_http.pool_size',
    64,
    'the concurrent requests to the HTTP authentication service',
    'A node sends up to 64 concurrent requests to each service',
  ),
  limit(
    'auth_http.max_get_query_size',
    8192,
    'the query strings for the HTTP authentication service',
    'The size of a query string is not checked',
  ),
]
