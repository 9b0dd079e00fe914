/** Owns the connections of one run of a shovel or federation link, so that all of them close with it. */
import type { Random } from '@warren/kernel'
import { type BrokerAddress, parseBrokerAddress } from '../addresses/broker-address.ts'
import { Amqp10ClientConnection } from './amqp10-connection.ts'
import { ClientConnection, ConnectionLost, type ConnectionParts } from './client-connection.ts'

type Parts = ConnectionParts & { readonly random: Random }

interface Connection {
  open(): Promise<void>
  close(): void
}

/** A container id has two random numbers below this one. */
const ID_RANGE = 1_000_000_000

export class RunConnections {
  readonly #name: string
  readonly #parts: Parts
  readonly #all = new Set<Pick<Connection, 'close'>>()
  #isClosed = false

  /** `name` appears in the brokers' lists of connections. */
  constructor(name: string, parts: Parts) {
    this.#name = name
    this.#parts = parts
  }

  connect(addresses: readonly string[], vhostWithout?: string): Promise<ClientConnection> {
    return this.#connect((address) => new ClientConnection(address, this.#name, this.#parts), addresses, vhostWithout)
  }

  /**
   * ActiveMQ refuses a second connection with a container id that is in use, so a connection has a random one,
   * unless its address sets one or it needs `stableId`. A probe leaves those to the connection that moves the messages.
   */
  connectAmqp10(
    addresses: readonly string[],
    role: 'end' | 'probe' = 'end',
    stableId?: string,
  ): Promise<Amqp10ClientConnection> {
    const create = (address: BrokerAddress): Amqp10ClientConnection => {
      const { random } = this.#parts
      const configured = role === 'end' ? (address.amqp10.containerId ?? stableId) : undefined
      const containerId = configured ?? `${this.#name} ${random.below(ID_RANGE)}-${random.below(ID_RANGE)}`
      return new Amqp10ClientConnection(address, { name: this.#name, containerId }, this.#parts)
    }
    return this.#connect(create, addresses, undefined)
  }

  drop(connection: Pick<Connection, 'close'>): void {
    connection.close()
    this.#all.delete(connection)
  }

  /** Tries the addresses from a random position on, to spread links over a cluster. Rejects with the last error. */
  async #connect<Opened extends Connection>(
    create: (address: BrokerAddress) => Opened,
    addresses: readonly string[],
    vhostWithout: string | undefined,
  ): Promise<Opened> {
    const first = this.#parts.random.below(addresses.length)
    let refusal: unknown = new ConnectionLost('no address is configured')
    for (let at = 0; at < addresses.length && !this.#isClosed; at += 1) {
      const address = parseBrokerAddress(addresses[(first + at) % addresses.length] ?? '', vhostWithout)
      if (!address.ok) {
        refusal = new ConnectionLost(address.error)
        continue
      }
      const connection = create(address.value)
      this.#all.add(connection)
      try {
        await connection.open()
        return connection
      } catch (error) {
        this.drop(connection)
        refusal = error
      }
    }
    throw refusal
  }

  /** Also closes connections that are still opening. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#all) connection.close()
  }
}
