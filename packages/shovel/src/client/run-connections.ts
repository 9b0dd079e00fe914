/** Owns the connections of one run of a shovel or federation link, so that all of them close with it. */
import type { Random } from '@warren/kernel'
import { parseBrokerAddress } from '../addresses/broker-address.ts'
import { ClientConnection, ConnectionLost, type ConnectionParts } from './client-connection.ts'

type Parts = ConnectionParts & { readonly random: Random }

export class RunConnections {
  readonly #name: string
  readonly #parts: Parts
  readonly #all = new Set<ClientConnection>()
  #isClosed = false

  /** `name` appears in the brokers' lists of connections. */
  constructor(name: string, parts: Parts) {
    this.#name = name
    this.#parts = parts
  }

  /** Tries the addresses from a random position on, to spread links over a cluster. Rejects with the last error. */
  async connect(addresses: readonly string[], vhostWithout?: string): Promise<ClientConnection> {
    const first = this.#parts.random.below(addresses.length)
    let refusal: unknown = new ConnectionLost('no address is configured')
    for (let at = 0; at < addresses.length && !this.#isClosed; at += 1) {
      const address = parseBrokerAddress(addresses[(first + at) % addresses.length] ?? '', vhostWithout)
      if (!address.ok) {
        refusal = new ConnectionLost(address.error)
        continue
      }
      const connection = new ClientConnection(address.value, this.#name, this.#parts)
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

  drop(connection: ClientConnection): void {
    connection.close()
    this.#all.delete(connection)
  }

  /** Also closes connections that are still opening. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#all) connection.close()
  }
}
