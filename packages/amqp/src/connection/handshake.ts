/** The methods from connection.start to connection.open-ok. The session authenticates and checks the vhost. */
import {
  EMPTY_TABLE,
  type FieldTable,
  type Method,
  methodClassId,
  methodNumber,
  tableLookup,
  unexpectedConnectionMethod,
} from '@warren/codec'
import type { Broker, ClientConnection, Outbox, Session } from '@warren/session'
import { startFrame } from './server-properties.ts'
import { negotiate, type Tuning } from './tuning.ts'

export interface HandshakeHost {
  readonly output: Outbox
  write(channelNumber: number, method: Method): void
  tuned(tuning: Tuning): void
  opened(session: Session): void
}

export class AmqpHandshake {
  state: 'starting' | 'tuning' | 'opening' | 'running' = 'starting'
  clientProperties: FieldTable = EMPTY_TABLE
  tuning: Tuning
  readonly #broker: Broker
  readonly #client: ClientConnection
  readonly #host: HandshakeHost

  constructor(broker: Broker, client: ClientConnection, host: HandshakeHost) {
    this.#broker = broker
    this.#client = client
    this.#host = host
    const { channelMax, frameMax, heartbeatSeconds } = broker.services.config
    this.tuning = { channelMax, frameMax, heartbeatSeconds }
  }

  /** Whether the client has announced this capability. */
  isCapable(name: string): boolean {
    const capabilities = tableLookup(this.clientProperties, 'capabilities')
    if (capabilities?.type !== 'table') return false
    const capability = tableLookup(capabilities.value, name)
    return capability?.type === 'bool' && capability.value
  }

  begin(): void {
    const { services, clusterName } = this.#broker
    this.#host.output.append(startFrame(services.config, clusterName, this.#client.login.mechanisms.join(' ')))
  }

  /** Throws for a method that is out of order. */
  receive(method: Method): void {
    if (this.state === 'starting' && method.kind === 'connection.start-ok') {
      this.clientProperties = method.clientProperties
      this.#client.login.authenticateSasl(method.mechanism, method.response, () => {
        this.state = 'tuning'
        const { channelMax, frameMax, heartbeatSeconds } = this.tuning
        this.#host.write(0, { kind: 'connection.tune', channelMax, frameMax, heartbeat: heartbeatSeconds })
      })
    } else if (this.state === 'tuning' && method.kind === 'connection.tune-ok') {
      const { channelMax, frameMax, heartbeat } = method
      const tuned = negotiate(this.tuning, { channelMax, frameMax, heartbeatSeconds: heartbeat })
      if (!tuned.ok) throw tuned.error
      this.tuning = tuned.value
      this.state = 'opening'
      this.#host.tuned(tuned.value)
    } else if (this.state === 'opening' && method.kind === 'connection.open') {
      this.#client.openSession(method.virtualHost, (session) => {
        this.state = 'running'
        this.#host.write(0, { kind: 'connection.open-ok' })
        this.#host.opened(session)
      })
    } else {
      throw unexpectedConnectionMethod(this.state).withMethod(methodClassId(method.kind), methodNumber(method.kind))
    }
  }
}
