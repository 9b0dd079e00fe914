/** The `stomp.*` settings, with RabbitMQ's defaults. */

export interface StompConfig {
  /** For a client that sends no `login` header. Undefined refuses such a client. */
  readonly defaultLogin: { readonly user: string; readonly password: string } | undefined
  readonly defaultVhost: string
  /** The exchange behind `/topic/`. */
  readonly topicExchange: string
  readonly requeuesOnNack: boolean
  /** A first frame other than CONNECT logs in as if a CONNECT without headers had preceded it. */
  readonly implicitConnect: boolean
  readonly certificateLogin: boolean
  /** A WebSocket client logs in with the credentials of its upgrade request, whatever its CONNECT says. */
  readonly httpLogin: boolean
  readonly hidesServer: boolean
  readonly loginTimeoutMs: number
  readonly webSocketLoginTimeoutMs: number
  readonly frameBytesMax: number
  readonly loginFrameBytesMax: number
}

export const DEFAULT_STOMP_CONFIG: StompConfig = Object.freeze({
  defaultLogin: Object.freeze({ user: 'guest', password: 'guest' }),
  defaultVhost: '/',
  topicExchange: 'amq.topic',
  requeuesOnNack: true,
  implicitConnect: false,
  certificateLogin: false,
  httpLogin: false,
  hidesServer: false,
  loginTimeoutMs: 10_000,
  webSocketLoginTimeoutMs: 66_000,
  frameBytesMax: 4_194_304,
  loginFrameBytesMax: 65_536,
})

/** Computes the digest in the names of durable subscriptions, which have to equal RabbitMQ's. */
export type Md5 = (bytes: Uint8Array) => Buffer
