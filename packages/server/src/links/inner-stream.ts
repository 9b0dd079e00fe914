/** The way from a shovel to the broker of its own node, without a socket. */
import type { Principal } from '@warren/broker'
import type { UserName } from '@warren/kernel'
import type { BrokerAddress, ByteStream, StreamOwner } from '@warren/shovel'
import type { ClientLink, InnerClient } from '../listeners/inner-transport.ts'

/** Nobody, as RabbitMQ calls it: whoever may set a parameter in the vhost has said what is to be done there. */
const NOBODY: Principal = {
  name: '' as UserName, // No user can have it.
  tags: ['impersonator'], // Messages keep the name of who has published them.
  rights: {
    mayEnter: () => true,
    mayAccess: () => true,
    mayAccessTopic: () => true,
    isUnsettled: false,
    settle: (done) => done(),
    renew: (_secret, done) => done(undefined),
  },
}

type Connect = (client: InnerClient) => ClientLink | undefined

export class InnerStream implements ByteStream {
  readonly #link: ClientLink | undefined
  #isOver = false

  constructor(connect: Connect, address: BrokerAddress, owner: StreamOwner) {
    const closed = (): void => {
      if (!this.#isOver) owner.closed('connection closed by this node')
    }
    this.#link = connect({
      peerHost: '127.0.0.1',
      ...(address.user === undefined ? { insider: NOBODY } : {}),
      received: (bytes) => {
        if (!this.#isOver) owner.received(bytes, bytes.length)
      },
      drained: () => {
        if (!this.#isOver) owner.drained()
      },
      closed,
    })
    if (this.#link === undefined) setImmediate(closed)
  }

  get unsentBytes(): number {
    return this.#link?.unsentBytes ?? 0
  }

  write(bytes: Buffer): void {
    this.#link?.send(bytes)
  }

  pause(): void {
    this.#link?.pause()
  }

  resume(): void {
    this.#link?.resume()
  }

  destroy(): void {
    this.#isOver = true
    this.#link?.close()
  }
}
