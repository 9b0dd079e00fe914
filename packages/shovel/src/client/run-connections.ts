/** The connections that one run of a shovel or link has begun, so that all of them end with it. */
import type { Random } from '@warren/kernel'
import { parseBrokerAddress } from '../addresses/broker-address.ts'
import { ClientConnection, type ConnectionParts } from './client-connection.ts'
import { ConnectionLost } from './refused.ts'

type Parts = ConnectionParts & { readonly random: Random }

export class RunConnections {
  readonly #name: string
  readonly #parts: Parts
  readonly #all = new Set<ClientConnection>()
  #isClosed = false

  /** `name`: what brokers list them by. */
  constructor(name: string, parts: Parts) {
    this.#name = name
    this.#parts = parts
  }

  /** To any that answers, beginning anywhere in the list, so that many links spread over a cluster. Rejects with the last refusal. */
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

  /** Also what is still being opened. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#all) connection.close()
  }
}
