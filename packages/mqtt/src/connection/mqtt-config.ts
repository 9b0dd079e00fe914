/** The `mqtt.*` settings that concern a connection, with RabbitMQ's defaults. */

export interface MqttConfig {
  /** A client without a user name and a password logs in as `anonymousLogin`. */
  readonly allowAnonymous: boolean
  readonly anonymousLogin: { readonly user: string; readonly password: string } | undefined
  /** The vhost of a client whose user name, certificate and port select none. */
  readonly vhost: string
  /** A colon in a user name does not separate a vhost from the user. */
  readonly ignoresColons: boolean
  readonly exchange: string
  /** Also the expiry of every persistent MQTT 3 session. It may be Infinity. */
  readonly sessionExpirySecondsMax: number
  /** The most unacknowledged deliveries of a client, unless its Receive Maximum is lower. */
  readonly prefetch: number
  /** The most that may wait for a client without a persistent session. */
  readonly backlogBytesMax: number
  /** As in `MqttOptions`. */
  readonly qos0BacklogMax: number | undefined
  readonly sessionQueueType: 'classic' | 'quorum'
  readonly discardsRetained: boolean
  /** A TCP client that reads none of its pending output for this long is disconnected. */
  readonly sendTimeoutMs: number | undefined
  readonly packetBytesMaxUnauthenticated: number
  readonly packetBytesMax: number
  /** The number of aliases in each direction. */
  readonly topicAliasMax: number
  readonly loginTimeoutMs: number
  readonly webSocketLoginTimeoutMs: number
  readonly disconnectOnUnauthorized: boolean
  /** A client without a user name and a password logs in as the user of its certificate. */
  readonly sslCertLogin: boolean
  /** A client with a certificate must use the client id that the certificate contains. */
  readonly sslCertClientId: boolean
  readonly sparkplug: boolean
}

export const DEFAULT_MQTT_CONFIG: MqttConfig = Object.freeze({
  allowAnonymous: true,
  anonymousLogin: Object.freeze({ user: 'guest', password: 'guest' }),
  vhost: '/',
  ignoresColons: false,
  exchange: 'amq.topic',
  sessionExpirySecondsMax: 86_400,
  prefetch: 10,
  backlogBytesMax: 2 * 1024 ** 3,
  qos0BacklogMax: undefined,
  sessionQueueType: 'quorum',
  discardsRetained: false,
  sendTimeoutMs: undefined,
  packetBytesMaxUnauthenticated: 65_536,
  packetBytesMax: 16_777_216,
  topicAliasMax: 16,
  loginTimeoutMs: 10_000,
  webSocketLoginTimeoutMs: 66_000,
  disconnectOnUnauthorized: true,
  sslCertLogin: false,
  sslCertClientId: false,
  sparkplug: false,
})
