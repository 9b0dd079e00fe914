/**
 * Limits the number and lifetime of unauthenticated connections. A connection must prove the cookie on one of its
 * streams soon, so that port scans, idle connections and random bytes cost little.
 */
import type { Socket } from 'node:net'

interface ConnectionGateOptions {
  readonly unprovenMax: number
  readonly unprovenMs: number
}

type Admitted = { readonly socket: Socket; isProven: boolean; readonly timer: NodeJS.Timeout }

export class ConnectionGate {
  readonly #options: ConnectionGateOptions
  readonly #admitted = new Map<string, Admitted>()
  #unproven = 0

  constructor(options: ConnectionGateOptions) {
    this.#options = options
  }

  /** Closes the socket and returns false if there are too many unauthenticated connections. */
  admit(socket: Socket): boolean {
    socket.on('error', () => {
      // 'close' follows, and affects only the streams of this connection.
    })
    if (this.#unproven >= this.#options.unprovenMax) {
      socket.destroy()
      return false
    }
    const key = `${socket.remoteAddress}:${socket.remotePort}`
    this.#unproven += 1
    const admitted: Admitted = {
      socket,
      isProven: false,
      timer: setTimeout(() => socket.destroy(), this.#options.unprovenMs),
    }
    this.#admitted.set(key, admitted)
    socket.once('close', () => {
      clearTimeout(admitted.timer)
      if (!admitted.isProven) this.#unproven -= 1
      this.#admitted.delete(key)
    })
    return true
  }

  /** Marks a connection as authenticated. `address` is its remote `host:port`. */
  proven(address: string): void {
    const admitted = this.#admitted.get(address)
    if (admitted === undefined || admitted.isProven) return
    clearTimeout(admitted.timer)
    admitted.isProven = true
    this.#unproven -= 1
  }

  /** Turns on TCP keepalive, which frees an abandoned connection without sending data. */
  probeWhenIdle(address: string, idleMs: number): void {
    this.#admitted.get(address)?.socket.setKeepAlive(true, idleMs)
  }

  get connections(): number {
    return this.#admitted.size
  }

  closeAll(): void {
    for (const { socket } of this.#admitted.values()) socket.destroy()
  }
}
