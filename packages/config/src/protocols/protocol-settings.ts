/** The settings of STOMP, MQTT, the stream protocol and AMQP 1.0, other than their listeners. */
import type { Credentials } from '@warren/auth'
import { ALTERNATIVE_NAMES, type CertificateName, type LOGIN_SETTINGS, NAME_FROM } from '../login/login-settings.ts'
import { byteCount, duration } from '../values/amount.ts'
import { optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, type SettingType, strict, text, wholeNumber, withWords } from '../values/setting-type.ts'

const KIB = 1024
const MIB = 1024 ** 2
const DAY_MS = 86_400_000
const GUEST = 'guest'
/** The user name that disables anonymous logins. */
const NO_USER = 'none'
const USER = text('a user name', 'guest')
const PASSWORD = text('a password', 'secret')
const VHOST = text('a virtual host', '/')
const EXCHANGE = text('an exchange', 'amq.topic')
const LOGIN_TIMEOUT = duration('ms', 100, 600_000, 10_000)
const LOGIN_TIMEOUT_DEFAULT = '10000, and 66000 over WebSocket'

/** RabbitMQ limits a login over WebSocket only by the idle timeout of a minute, which it enforces up to a tenth late. */
function loginTimeouts(givenMs: number | undefined) {
  return { loginTimeoutMs: givenMs ?? 10_000, webSocketLoginTimeoutMs: givenMs ?? 66_000 }
}
const TIMER_MS_MAX = 2 ** 31 - 1
const RETAINED_STORES = {
  rabbit_mqtt_retained_msg_store_dets: 'stored',
  rabbit_mqtt_retained_msg_store_ets: 'stored',
  rabbit_mqtt_retained_msg_store_noop: 'discarded',
} as const
/** The limits of the queue of retained messages, and of the commands that create a super stream. */
const RETAINED_MESSAGES_MAX = 250_000
const RETAINED_BYTES_MAX = 1024 * MIB
const PARTITIONS_MAX = 1000
const HOST_NAME = text('a host name', 'mq.example.org')
const ADVERTISED_PORT = strict(wholeNumber(1, 65_535, 5552))

function flag(key: string, preset: boolean, description: string) {
  return single({ key, type: BOOLEAN, default: preset, text: description })
}

function size(key: string, preset: number, max: number, description: string) {
  return single({ key, type: strict(byteCount(128, max, String(preset))), default: preset, text: description })
}

/** A limit that can only be lower than `max`, which Warren has anyway. RabbitMQ's `infinity` means `max`. */
function lowerLimit(key: string, type: SettingType<number>, max: number, description: string) {
  const nearest = (written: string) => (written === 'infinity' ? max : type.nearest?.(written))
  return single({ key, type: { ...type, nearest }, default: max, isLenient: true, text: description })
}

const ANONYMOUS_SETTINGS = {
  anonymousUser: single({
    key: 'anonymous_login_user',
    type: USER,
    default: GUEST,
    text: 'The user of MQTT and AMQP 1.0 clients that give no credentials. `none` refuses such clients. `loopback_users` applies to this user too.',
  }),
  anonymousPassword: single({
    key: 'anonymous_login_pass',
    type: PASSWORD,
    default: GUEST,
    text: 'The password of that user.',
    isSecret: true,
  }),
}

const STOMP_SETTINGS = {
  stompUser: single({
    key: 'stomp.default_user',
    type: USER,
    default: GUEST,
    text: 'The user of STOMP clients that send no `login` header. `none` refuses such clients.',
  }),
  stompPassword: single({
    key: 'stomp.default_pass',
    type: PASSWORD,
    default: GUEST,
    text: 'The password of that user.',
    isSecret: true,
  }),
  stompVhost: single({
    key: 'stomp.default_vhost',
    type: VHOST,
    default: '/',
    text: 'The virtual host of STOMP clients that name none.',
  }),
  stompTopicExchange: single({
    key: 'stomp.default_topic_exchange',
    type: EXCHANGE,
    default: 'amq.topic',
    text: 'The exchange behind `/topic/` destinations.',
  }),
  stompRequeues: flag('stomp.default_nack_requeue', true, 'Whether a NACK without a `requeue` header requeues.'),
  stompImplicitConnect: flag(
    'stomp.implicit_connect',
    false,
    'Whether a first frame other than CONNECT logs in the default user, or the user of the client certificate.',
  ),
  stompCertificateLogin: flag(
    'stomp.ssl_cert_login',
    false,
    'Whether a STOMP client that sends no `login` header is authenticated by its certificate.',
  ),
  stompHidesServer: flag('stomp.hide_server_info', false, 'Whether CONNECTED omits the `server` header.'),
  stompLoginTimeoutMs: optional({
    key: 'stomp.login_timeout',
    type: LOGIN_TIMEOUT,
    defaultText: LOGIN_TIMEOUT_DEFAULT,
    text: 'Time that a STOMP client has to log in.',
  }),
  stompFrameBytesMax: size('stomp.max_frame_size', 4 * MIB, 512 * MIB, 'Maximum size of a STOMP frame.'),
  stompLoginFrameBytesMax: size(
    'stomp.max_frame_size_unauthenticated',
    64 * KIB,
    16 * MIB,
    'Maximum size of a STOMP frame before the login.',
  ),
  stompHttpLogin: flag(
    'web_stomp.use_http_auth',
    false,
    'Whether a Web STOMP client is authenticated by the `Authorization: Basic` header of its upgrade request instead of its CONNECT frame.',
  ),
}

const MQTT_SETTINGS = {
  mqttAllowsAnonymous: flag('mqtt.allow_anonymous', true, 'Whether MQTT clients may connect without credentials.'),
  mqttUser: optional({
    key: 'mqtt.default_user',
    type: USER,
    defaultText: 'the value of anonymous_login_user',
    text: 'The user of MQTT clients without credentials, as in RabbitMQ 3.',
  }),
  mqttPassword: optional({
    key: 'mqtt.default_pass',
    type: PASSWORD,
    defaultText: 'the value of anonymous_login_pass',
    text: 'The password of that user.',
    isSecret: true,
  }),
  mqttVhost: single({
    key: 'mqtt.vhost',
    type: VHOST,
    default: '/',
    text: 'The virtual host of MQTT clients for which neither the user name nor a global parameter selects one.',
  }),
  mqttExchange: single({
    key: 'mqtt.exchange',
    type: EXCHANGE,
    default: 'amq.topic',
    text: 'The topic exchange of MQTT clients.',
  }),
  mqttSessionExpirySecondsMax: optional({
    key: 'mqtt.max_session_expiry_interval_seconds',
    type: withWords(duration('s', 0, 0xffff_ffff, 86_400), { infinity: Number.POSITIVE_INFINITY }),
    defaultText: '86400',
    text: 'Maximum time that a session outlives its connection. It is also the lifetime of persistent MQTT 3 sessions.',
  }),
  mqttSubscriptionTtlMs: optional({
    key: 'mqtt.subscription_ttl',
    type: withWords(duration('ms', 0, 0xffff_ffff * 1000, 86_400_000), {
      infinity: Number.POSITIVE_INFINITY,
      undefined: Number.POSITIVE_INFINITY,
    }),
    text: 'The same in milliseconds, as before RabbitMQ 3.13. `mqtt.max_session_expiry_interval_seconds` takes precedence.',
  }),
  mqttIgnoresColons: flag(
    'mqtt.ignore_colons_in_username',
    false,
    'Whether a colon is part of the user name. Otherwise `VHOST:USER` selects a virtual host.',
  ),
  mqttPrefetch: single({
    key: 'mqtt.prefetch',
    type: withWords(wholeNumber(1, 65_535, 10), { 0: 65_535 }),
    default: 10,
    text: 'Maximum number of unacknowledged deliveries to one MQTT client.',
  }),
  mqttBacklogBytesMax: size(
    'mqtt.max_backlog_size',
    2048 * MIB,
    1024 * 1024 * MIB,
    'Maximum size of the messages that wait for one slow MQTT client with a clean session. They are paged out to disk. At the limit the client is disconnected.',
  ),
  mqttQos0BacklogMax: optional({
    key: 'mqtt.mailbox_soft_limit',
    type: withWords(wholeNumber(1, Number.MAX_SAFE_INTEGER, 200), { 0: Number.POSITIVE_INFINITY }),
    defaultText: 'as many as take 4 MiB',
    text: 'Number of waiting messages at which a clean session that does not read fast enough loses further QoS 0 messages. With 0, only `mqtt.max_backlog_size` applies.',
  }),
  mqttQueueType: single({
    key: 'mqtt.durable_queue_type',
    type: oneOf({ classic: 'classic', quorum: 'quorum' } as const, 'quorum'),
    default: 'quorum' as const,
    text: 'The type of the queue of a new persistent session. A classic queue is not replicated unless a policy mirrors it.',
  }),
  mqttRetains: single({
    key: 'mqtt.retained_message_store',
    type: oneOf(RETAINED_STORES, 'stored'),
    default: 'stored' as const,
    defaultText: '`rabbit_mqtt_retained_msg_store_dets`',
    text: 'With `rabbit_mqtt_retained_msg_store_noop`, retained messages are neither stored nor sent to new subscriptions. The other stores both mean a replicated queue.',
  }),
  retainedMessagesMax: lowerLimit(
    'mqtt.retained_message_store.max_messages',
    wholeNumber(0, RETAINED_MESSAGES_MAX, 100_000),
    RETAINED_MESSAGES_MAX,
    'Maximum number of retained messages in one virtual host. At the limit, a retained publish to a new topic is rejected. Set the same value on all nodes.',
  ),
  retainedBytesMax: lowerLimit(
    'mqtt.retained_message_store.max_size_bytes',
    byteCount(0, RETAINED_BYTES_MAX, '104857600'),
    RETAINED_BYTES_MAX,
    'The same for the total size of their topics and payloads.',
  ),
  mqttSendTimeoutMs: optional({
    key: 'mqtt.tcp_listen_options.send_timeout',
    type: withWords(strict(duration('ms', 0, TIMER_MS_MAX, 15_000)), { infinity: undefined }),
    defaultText: 'no limit',
    text: 'Time after which the TCP connection of a client that does not read its pending output is closed.',
  }),
  mqttLoginPacketBytesMax: size(
    'mqtt.max_packet_size_unauthenticated',
    64 * KIB,
    256 * MIB,
    'Maximum size of a CONNECT packet.',
  ),
  mqttPacketBytesMax: size('mqtt.max_packet_size_authenticated', 16 * MIB, 256 * MIB, 'Maximum size of other packets.'),
  mqttTopicAliasMax: single({
    key: 'mqtt.topic_alias_maximum',
    type: wholeNumber(0, 65_535, 16),
    default: 16,
    text: 'Maximum number of topic aliases of one MQTT 5 connection.',
  }),
  mqttLoginTimeoutMs: optional({
    key: 'mqtt.login_timeout',
    type: strict(duration('ms', 0, TIMER_MS_MAX, 10_000)),
    defaultText: LOGIN_TIMEOUT_DEFAULT,
    text: 'Time that an MQTT client has to log in.',
  }),
  mqttDisconnects: flag(
    'mqtt.disconnect_on_unauthorized',
    true,
    'Whether a publish or subscription without permission closes the connection.',
  ),
  mqttCertificateLogin: flag(
    'mqtt.ssl_cert_login',
    false,
    'Whether an MQTT client without a user name is authenticated by its certificate.',
  ),
  mqttClientIdFrom: optional({
    key: 'mqtt.ssl_cert_client_id_from',
    type: oneOf(NAME_FROM, 'subject_alternative_name' as never),
    text: 'The part of the client certificate that the client identifier must equal.',
  }),
  mqttClientIdType: single({
    key: 'mqtt.ssl_cert_login_san_type',
    type: oneOf(ALTERNATIVE_NAMES, 'dns'),
    default: 'dns' as const,
    text: 'For `subject_alternative_name`: the type of the name.',
  }),
  mqttClientIdIndex: single({
    key: 'mqtt.ssl_cert_login_san_index',
    type: wholeNumber(0, 1000, 0),
    default: 0,
    text: 'For `subject_alternative_name`: the index among the names of that type, starting at 0.',
  }),
  mqttSparkplug: flag('mqtt.sparkplug', false, 'Whether the dot in `spBv1.0/` becomes `___` in routing keys.'),
}

const STREAM_SETTINGS = {
  streamFrameMax: single({
    key: 'stream.frame_max',
    type: withWords(byteCount(4096, 512 * MIB, '1048576'), { 0: 512 * MIB }),
    default: MIB,
    text: 'Maximum frame size proposed to stream clients.',
  }),
  streamHeartbeatSeconds: single({
    key: 'stream.heartbeat',
    type: duration('s', 0, 65_535, 60),
    default: 60,
    text: 'Heartbeat interval proposed to stream clients; 0 proposes no heartbeats.',
  }),
  streamInitialCredits: single({
    key: 'stream.initial_credits',
    type: wholeNumber(1, 1e9, 50_000),
    default: 50_000,
    text: 'Number of unconfirmed messages at which the node stops reading from a stream connection.',
  }),
  superStreamPartitionsMax: lowerLimit(
    'stream.max_super_stream_partitions',
    wholeNumber(0, PARTITIONS_MAX, 100),
    PARTITIONS_MAX,
    'Maximum number of partitions of a super stream that is created or grown through this node.',
  ),
  streamHost: optional({
    key: 'stream.advertised_host',
    type: HOST_NAME,
    text: 'The host that stream clients are sent to.',
  }),
  streamAdvertisedPort: optional({
    key: 'stream.advertised_port',
    type: ADVERTISED_PORT,
    text: 'The port that stream clients are sent to.',
  }),
  streamTlsHost: optional({
    key: 'stream.advertised_tls_host',
    type: HOST_NAME,
    text: 'The host that stream clients with TLS are sent to.',
  }),
  streamAdvertisedTlsPort: optional({
    key: 'stream.advertised_tls_port',
    type: ADVERTISED_PORT,
    text: 'The port that stream clients with TLS are sent to.',
  }),
}

const AMQP_1_0_SETTINGS = {
  sessionsMax: single({
    key: 'session_max_per_connection',
    type: wholeNumber(1, 65_535, 64),
    default: 64,
    text: 'Maximum number of sessions on one AMQP 1.0 connection.',
  }),
  linksMax: single({
    key: 'link_max_per_session',
    type: wholeNumber(1, 0xffff_ffff, 256),
    default: 256,
    text: 'Maximum number of links in one AMQP 1.0 session.',
  }),
  amqp10User: optional({
    key: 'amqp1_0.default_user',
    type: USER,
    defaultText: 'the value of anonymous_login_user',
    text: 'The user of anonymous AMQP 1.0 clients, as in RabbitMQ 3. `none` refuses them.',
  }),
  amqp10Vhost: optional({
    key: 'amqp1_0.default_vhost',
    type: VHOST,
    defaultText: 'the value of default_vhost',
    text: 'The virtual host of AMQP 1.0 clients that name none.',
  }),
}

const INTERCEPTOR_SETTINGS = {
  overwritesTimestamp: optional({
    key: 'message_interceptors.incoming.set_header_timestamp.overwrite',
    type: BOOLEAN,
    text: "If set, a published message gets the time of its arrival as the property `timestamp` and the header `timestamp_in_ms`, or for AMQP 1.0 the annotation `x-opt-rabbitmq-received-time`. With `false`, the publisher's own values are kept.",
  }),
  overwritesRoutingNode: optional({
    key: 'message_interceptors.incoming.set_header_routing_node.overwrite',
    type: BOOLEAN,
    text: "If set, a published message gets the node's name as `x-routed-by`. With `false`, the publisher's own value is kept.",
  }),
  stampsSentTime: flag(
    'message_interceptors.outgoing.timestamp.enabled',
    false,
    'Whether a message that is delivered to a consumer gets the time in milliseconds as `x-opt-rabbitmq-sent-time`.',
  ),
  stampsClientId: flag(
    'mqtt.message_interceptors.incoming.set_client_id_annotation.enabled',
    false,
    "Whether an MQTT message gets its publisher's client identifier as `x-opt-mqtt-client-id`. That header is then removed from the messages of other protocols, and refused in the stream protocol, unless their user has the tag `impersonator`.",
  ),
}

export const CLIENT_PROTOCOL_SETTINGS = {
  ...INTERCEPTOR_SETTINGS,
  ...ANONYMOUS_SETTINGS,
  ...STOMP_SETTINGS,
  ...MQTT_SETTINGS,
  ...STREAM_SETTINGS,
  ...AMQP_1_0_SETTINGS,
}

type ProtocolValues = ValuesOf<typeof CLIENT_PROTOCOL_SETTINGS> &
  Pick<ValuesOf<typeof LOGIN_SETTINGS>, 'mechanisms'> & { readonly defaultVhost: string }

/** Each part has the shape of the configuration that its protocol's package declares. */
export type ProtocolConfigs = ReturnType<typeof protocolsOf>

export function protocolsOf(values: ProtocolValues) {
  return Object.freeze({
    stomp: stompOf(values),
    mqtt: mqttOf(values),
    stream: streamOf(values),
    amqp10: amqp10Of(values),
    interceptors: interceptorsOf(values),
    limits: limitsOf(values),
  })
}

/** The part of a client certificate that an MQTT client identifier must equal. Undefined: any identifier is allowed. */
export function certificateClientIdOf(values: ProtocolValues): CertificateName | undefined {
  const { mqttClientIdFrom: from, mqttClientIdType: type, mqttClientIdIndex: index } = values
  return from === undefined ? undefined : Object.freeze({ from, type, index })
}

function loginOf(user: string, password: string): Credentials | undefined {
  return user === NO_USER ? undefined : Object.freeze({ user, password })
}

/** `anonymous_login_user = none` also overrides the users that RabbitMQ 3 configures per protocol. */
function anonymousLoginOf(values: ProtocolValues, user?: string, password?: string): Credentials | undefined {
  if (values.anonymousUser === NO_USER) return undefined
  return loginOf(user ?? values.anonymousUser, password ?? values.anonymousPassword)
}

function stompOf(values: ProtocolValues) {
  return Object.freeze({
    defaultLogin: loginOf(values.stompUser, values.stompPassword),
    defaultVhost: values.stompVhost,
    topicExchange: values.stompTopicExchange,
    requeuesOnNack: values.stompRequeues,
    implicitConnect: values.stompImplicitConnect,
    certificateLogin: values.stompCertificateLogin,
    httpLogin: values.stompHttpLogin,
    hidesServer: values.stompHidesServer,
    ...loginTimeouts(values.stompLoginTimeoutMs),
    frameBytesMax: values.stompFrameBytesMax,
    loginFrameBytesMax: values.stompLoginFrameBytesMax,
  })
}

function mqttOf(values: ProtocolValues) {
  return Object.freeze({
    allowAnonymous: values.mqttAllowsAnonymous,
    anonymousLogin: anonymousLoginOf(values, values.mqttUser, values.mqttPassword),
    vhost: values.mqttVhost,
    exchange: values.mqttExchange,
    sessionExpirySecondsMax:
      values.mqttSessionExpirySecondsMax ?? Math.ceil((values.mqttSubscriptionTtlMs ?? DAY_MS) / 1000),
    ignoresColons: values.mqttIgnoresColons,
    prefetch: values.mqttPrefetch,
    backlogBytesMax: values.mqttBacklogBytesMax,
    qos0BacklogMax: values.mqttQos0BacklogMax,
    sessionQueueType: values.mqttQueueType,
    discardsRetained: values.mqttRetains === 'discarded',
    sendTimeoutMs: values.mqttSendTimeoutMs,
    packetBytesMaxUnauthenticated: values.mqttLoginPacketBytesMax,
    packetBytesMax: values.mqttPacketBytesMax,
    topicAliasMax: values.mqttTopicAliasMax,
    ...loginTimeouts(values.mqttLoginTimeoutMs),
    disconnectOnUnauthorized: values.mqttDisconnects,
    sslCertLogin: values.mqttCertificateLogin,
    sslCertClientId: values.mqttClientIdFrom !== undefined,
    sparkplug: values.mqttSparkplug,
  })
}

function interceptorsOf({
  overwritesTimestamp,
  overwritesRoutingNode,
  stampsClientId,
  stampsSentTime,
}: ProtocolValues) {
  const [timestamp, routingNode] = [overwritesTimestamp, overwritesRoutingNode].map((overwrites) =>
    overwrites === undefined ? undefined : { overwrites },
  )
  const hasIncoming = stampsClientId || (timestamp ?? routingNode) !== undefined
  return Object.freeze({
    incomingInterceptors: hasIncoming ? { timestamp, routingNode, stampsClientId } : undefined,
    stampsSentTime,
  })
}

function limitsOf({ retainedMessagesMax, retainedBytesMax, superStreamPartitionsMax }: ProtocolValues) {
  const isLowered = retainedMessagesMax < RETAINED_MESSAGES_MAX || retainedBytesMax < RETAINED_BYTES_MAX
  return Object.freeze({
    retainedLimits: isLowered ? { messages: retainedMessagesMax, bytes: retainedBytesMax } : undefined,
    superStreamPartitionsMax,
  })
}

function streamOf(values: ProtocolValues) {
  return Object.freeze({
    frameMax: values.streamFrameMax,
    heartbeatSeconds: values.streamHeartbeatSeconds,
    initialCredits: values.streamInitialCredits,
    advertisedHost: values.streamHost,
    advertisedPort: values.streamAdvertisedPort,
    advertisedTlsHost: values.streamTlsHost,
    advertisedTlsPort: values.streamAdvertisedTlsPort,
  })
}

function amqp10Of(values: ProtocolValues) {
  const mechanisms = [...(values.mechanisms?.values() ?? [])]
  const offersAnonymous = values.mechanisms === undefined || mechanisms.includes('ANONYMOUS')
  return Object.freeze({
    sessionsMax: values.sessionsMax,
    linksMax: values.linksMax,
    defaultVhost: values.amqp10Vhost ?? values.defaultVhost,
    anonymousLogin: offersAnonymous ? anonymousLoginOf(values, values.amqp10User) : undefined,
  })
}
