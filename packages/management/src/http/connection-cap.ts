/**
 * Limits the connections of one HTTP port, so that they cannot use up the node's file descriptors. At the limit a new
 * connection replaces the one that has been idle longest: clients that never close theirs do not lock others out.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

interface Connection {
  readonly socket: Socket
  /** Requests whose response is not complete yet. */
  readonly requests: Set<IncomingMessage>
}

export class ConnectionCap {
  readonly #max: number
  /** Least recently used first. The key is the address, because a TLS request has another socket object. */
  readonly #connections = new Map<string, Connection>()

  constructor(max: number) {
    this.#max = max
  }

  accepted(socket: Socket): void {
    const key = keyOf(socket)
    if (socket.remotePort === undefined || (this.#connections.size >= this.#max && !this.#evict())) {
      socket.destroy()
      return
    }
    const connection = { socket, requests: new Set<IncomingMessage>() }
    this.#connections.set(key, connection)
    socket.once('close', () => {
      if (this.#connections.get(key) === connection) this.#connections.delete(key)
    })
  }

  requested(request: IncomingMessage, response: ServerResponse): void {
    const key = keyOf(request.socket)
    const connection = this.#connections.get(key)
    if (connection === undefined) return
    connection.requests.add(request)
    response.once('close', () => {
      connection.requests.delete(request)
      if (this.#connections.get(key) !== connection) return
      this.#connections.delete(key)
      this.#connections.set(key, connection)
    })
  }

  /** Closes an idle connection, or else one whose request body is incomplete. False if all are being served. */
  #evict(): boolean {
    let victim: [string, Connection] | undefined
    for (const entry of this.#connections) {
      const { requests } = entry[1]
      if (requests.size === 0) {
        victim = entry
        break
      }
      if (victim === undefined && ![...requests].some(({ complete }) => complete)) victim = entry
    }
    if (victim === undefined) return false
    this.#connections.delete(victim[0])
    victim[1].socket.destroy()
    return true
  }
}

function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`
}
