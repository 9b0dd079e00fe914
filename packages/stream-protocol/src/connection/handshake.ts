/** The commands from PeerProperties to Open, and the later replacement of the secret. The session authenticates. */

import { EMPTY_TABLE, type FieldTable, longstr } from '@warren/codec'
import type { Cause } from '@warren/kernel'
import type { Broker, ClientConnection, CreateChannel, Session } from '@warren/session'
import type { StreamProtocolConfig } from '../config.ts'
import type { AdvertisedAddress } from '../wire/advertised-address.ts'
import { Code, Key, ProtocolError, RESPONSE_BIT } from '../wire/commands.ts'
import type { FieldReader } from '../wire/field-reader.ts'
import type { FrameWriter } from '../wire/frame-writer.ts'
import type { Responder } from '../wire/responder.ts'

export interface HandshakeHost {
  readonly broker: Broker
  readonly client: ClientConnection
  readonly frames: FrameWriter
  readonly responder: Responder
  readonly address: AdvertisedAddress
  stepCompleted(): void
  tuned(): void
  opened(session: Session, createChannel: CreateChannel): void
  /** Responds to the current request with `code`, and closes. */
  refuse(code: number, reason: string, cause: Cause): void
}

export class Handshake {
  state: 'starting' | 'tuning' | 'opening' | 'running' = 'starting'
  clientProperties: FieldTable = EMPTY_TABLE
  frameMax: number
  heartbeatSeconds: number
  readonly #host: HandshakeHost
  #mechanism = ''
  /** The commands that the client has sent. Repeating one gains it no time. */
  readonly #steps = new Set<number>()

  constructor(host: HandshakeHost, config: StreamProtocolConfig) {
    this.#host = host
    this.frameMax = config.frameMax
    this.heartbeatSeconds = config.heartbeatSeconds
  }

  receive(key: number, fields: FieldReader): void {
    const { state } = this
    if (!this.#steps.has(key)) this.#host.stepCompleted()
    this.#steps.add(key)

    // Some clients answer Tune with a response, and others with the same command.
    if (state === 'tuning' && (key & ~RESPONSE_BIT) === Key.tune) {
      this.#tune(fields.u32(), fields.u32())
      return
    }
    const { responder, client } = this.#host
    responder.begin(key, fields.u32())
    if (state === 'starting' && key === Key.peerProperties) this.#exchangeProperties(fields)
    else if (state === 'starting' && key === Key.saslHandshake) responder.ok().strings(client.login.mechanisms).send()
    else if (state === 'starting' && key === Key.saslAuthenticate) this.#authenticate(fields.string(), fields.bytes())
    else if (state === 'opening' && key === Key.open) this.#open(fields.string())
    else throw new ProtocolError(Code.unknownFrame, `unexpected command ${key} while the connection is ${state}`)
  }

  /** SaslAuthenticate on an open connection. */
  renewSecret(mechanism: string, response: Buffer): void {
    const host = this.#host
    if (mechanism !== this.#mechanism) {
      host.refuse(Code.saslCannotChangeMechanism, 'the new secret is for another mechanism', 'authenticationFailed')
      return
    }
    host.client.login.reauthenticate(response, (isSameUser) => {
      if (isSameUser) host.responder.code(Code.ok)
      else host.refuse(Code.saslCannotChangeUsername, 'the new secret is for another user', 'authenticationFailed')
    })
  }

  #exchangeProperties(fields: FieldReader): void {
    const { broker, responder } = this.#host
    const { copyright, information, platform, product, version, ownProduct, ownVersion } = broker.services.config
    this.clientProperties = Array.from(fields.properties(), ([name, value]) => ({ name, value: longstr(value) }))
    const own = { product_name: ownProduct, product_version: ownVersion }
    const properties = { cluster_name: broker.clusterName, copyright, information, platform, product, version, ...own }
    responder.ok().properties(properties).send()
  }

  #authenticate(mechanism: string, response: Buffer): void {
    const { client, responder, frames } = this.#host
    if (!client.login.mechanisms.includes(mechanism)) {
      this.#host.refuse(
        Code.saslMechanismNotSupported,
        `unsupported SASL mechanism '${mechanism}'`,
        'authenticationFailed',
      )
      return
    }
    client.login.authenticateSasl(mechanism, response, () => {
      this.#mechanism = mechanism
      this.state = 'tuning'
      responder.code(Code.ok)
      frames.command(Key.tune).u32(this.frameMax).u32(this.heartbeatSeconds).send()
    })
  }

  /** A client can only lower the frame size. 0 leaves it as it is. */
  #tune(frameMax: number, heartbeatSeconds: number): void {
    if (frameMax > 0) this.frameMax = Math.min(this.frameMax, frameMax)
    this.heartbeatSeconds = heartbeatSeconds
    this.state = 'opening'
    this.#host.tuned()
  }

  #open(vhost: string): void {
    const { client, responder, address } = this.#host
    client.openSession(vhost, (session) =>
      session.admitChannel((createChannel) => {
        this.state = 'running'
        this.#host.opened(session, createChannel)
        const properties = { advertised_host: address.host, advertised_port: String(address.port) }
        responder.ok().properties(properties).send()
      }),
    )
  }
}
