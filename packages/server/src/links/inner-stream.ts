/** An AMQP connection inside the process, for shovels and federation links that use their own node. */
import { AMQP_0_9_1 } from '@warren/amqp'
import { amqp10Protocol } from '@warren/amqp10'
import { type Principal, UNRESTRICTED } from '@warren/auth'
import type { TransportFacts } from '@warren/broker'
import type { UserName } from '@warren/kernel'
import { NODE_TIMERS } from '@warren/platform'
import type { Broker, Protocol, Transport } from '@warren/session'
import type { BrokerAddress, ByteStream, StreamOwner } from '@warren/shovel'

export const CLOSED_BY_NODE = 'connection closed by this node'

/** The user of an address without credentials. It has every permission, because setting the parameter was authorised. */
const NOBODY: Principal = {
  name: '' as UserName, // No real user can have this name.
  tags: ['impersonator'], // Messages keep the user id of their publisher.
  permissions: UNRESTRICTED,
}

/** A shovel uses one session, always names its vhost, and logs in with PLAIN. */
export function innerAmqp10(): Protocol {
  return amqp10Protocol({ sessionsMax: 1, linksMax: 256, defaultVhost: '/', anonymousLogin: undefined })
}

export function connectInside(
  broker: Broker,
  address: BrokerAddress,
  owner: StreamOwner,
  protocol: Protocol = AMQP_0_9_1,
): ByteStream {
  return new InnerTransport(broker, address, owner, protocol).clientEnd()
}

/** The broker's end of the connection. Bytes cross in a later turn, so neither end is called from inside its own write. */
class InnerTransport implements Transport {
  readonly facts: TransportFacts = { peerHost: '127.0.0.1', peerPort: 0, host: '127.0.0.1', port: 0 }
  readonly insider: Principal | undefined
  readonly trustedUser: string | undefined
  readonly mechanisms = ['PLAIN']
  readonly #toBroker: Buffer[] = []
  readonly #toClient: { readonly buffer: Buffer; readonly done: () => void }[] = []
  readonly #connection: ReturnType<Protocol['accept']>
  /** Undefined once the client has destroyed its end. */
  #owner: StreamOwner | undefined
  #unsentBytes = 0
  #isPaused = false
  #isClientPaused = false
  #isClosed = false

  constructor(broker: Broker, { user, needsPassword }: BrokerAddress, owner: StreamOwner, protocol: Protocol) {
    this.insider = user === undefined ? NOBODY : undefined
    this.trustedUser = needsPassword ? undefined : user
    this.#owner = owner
    this.#connection = protocol.accept(this, broker)
  }

  clientEnd(): ByteStream {
    const unsentBytes = (): number => this.#unsentBytes
    return {
      get unsentBytes() {
        return unsentBytes()
      },
      write: (bytes) => {
        this.#unsentBytes += bytes.length
        this.#toBroker.push(bytes)
        NODE_TIMERS.soon(() => this.#deliverToBroker())
      },
      pause: () => {
        this.#isClientPaused = true
      },
      resume: () => {
        this.#isClientPaused = false
        NODE_TIMERS.soon(() => this.#deliverToClient())
      },
      destroy: () => {
        this.#owner = undefined
        this.destroy()
      },
    }
  }

  write(buffer: Buffer, done: () => void): void {
    this.#toClient.push({ buffer, done })
    NODE_TIMERS.soon(() => this.#deliverToClient())
  }

  pauseReading(): void {
    this.#isPaused = true
  }

  resumeReading(): void {
    this.#isPaused = false
    NODE_TIMERS.soon(() => this.#deliverToBroker())
  }

  end(): void {
    NODE_TIMERS.soon(() => this.destroy())
  }

  destroy(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#toBroker.length = 0
    NODE_TIMERS.soon(() => {
      this.#deliverToClient()
      this.#connection.transportClosed(undefined)
      this.#owner?.closed(CLOSED_BY_NODE)
    })
  }

  #deliverToBroker(): void {
    while (!this.#isPaused && !this.#isClosed) {
      const bytes = this.#toBroker.shift()
      if (bytes === undefined) return
      this.#connection.receive(bytes, bytes.length)
      this.#unsentBytes -= bytes.length
      if (this.#toBroker.length === 0) this.#owner?.drained()
    }
  }

  /** After the connection has closed, the buffers are returned to the broker unread. */
  #deliverToClient(): void {
    while (!this.#isClientPaused || this.#isClosed) {
      const written = this.#toClient.shift()
      if (written === undefined) return
      if (!this.#isClosed) this.#owner?.received(written.buffer, written.buffer.length)
      written.done()
    }
  }
}
