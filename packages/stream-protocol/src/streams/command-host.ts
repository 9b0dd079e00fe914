/** What the commands of an open connection use of that connection. */
import type { Cause } from '@warren/kernel'
import type { Broker, ClientConnection, Outbox } from '@warren/session'
import type { StreamProtocolConfig } from '../config.ts'
import type { AdvertisedAddress } from '../wire/advertised-address.ts'
import type { FrameWriter } from '../wire/frame-writer.ts'
import type { Responder } from '../wire/responder.ts'

export interface CommandHost {
  readonly broker: Broker
  readonly client: ClientConnection
  readonly config: StreamProtocolConfig
  readonly address: AdvertisedAddress
  readonly output: Outbox
  readonly frames: FrameWriter
  readonly responder: Responder
  /** No frame is processed until the returned function is called. */
  pause(): () => void
  /** Sends Close and ends the connection. */
  fail(code: number, reason: string, cause: Cause): void
}

/** Ends the connection's publishers and subscriptions of a stream. `code` answers their further Publish frames. */
export type EndStream = (stream: string, code: number) => void
