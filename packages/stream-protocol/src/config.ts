/** The `stream.*` settings that the protocol itself uses. */

export interface StreamProtocolConfig {
  /** The frame size that the server announces. */
  readonly frameMax: number
  readonly heartbeatSeconds: number
  /** The number of unconfirmed entries at which a connection is no longer read. */
  readonly initialCredits: number
  readonly advertisedHost: string | undefined
  readonly advertisedPort: number | undefined
  readonly advertisedTlsHost: string | undefined
  readonly advertisedTlsPort: number | undefined
}

/** RabbitMQ's defaults. */
export const DEFAULT_STREAM_PROTOCOL_CONFIG: StreamProtocolConfig = Object.freeze({
  frameMax: 1_048_576,
  heartbeatSeconds: 60,
  initialCredits: 50_000,
  advertisedHost: undefined,
  advertisedPort: undefined,
  advertisedTlsHost: undefined,
  advertisedTlsPort: undefined,
})
