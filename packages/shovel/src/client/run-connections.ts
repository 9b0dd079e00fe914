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
    return this.#connect(ClientConnection, addresses, vhostWithout)
  }

  connectAmqp10(addresses: readonly string[]): Promise<Amqp10ClientConnection> {
    return this.#connect(Amqp10ClientConnection, addresses, undefined)
  }

  drop(connection: Pick<Connection, 'close'>): void {
    connection.close()
    this.#all.delete(connection)
  }

  /** Tries the addresses from a random position on, to spread links over a cluster. Rejects with the last error. */
  async #connect<Opened extends Connection>(
    Kind: new (address: BrokerAddress, name: string, parts: Parts) => Opened,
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
      const connection = new Kind(address.value, this.#name, this.#parts)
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
