// What every system of the `streams` benchmark offers, and the socket that its load uses.
import { connect, type Socket } from 'node:net'

export const STREAM = 'bench'
export const MESSAGES_PER_WRITE = 100
/** The default of RabbitMQ's Java stream client. */
export const UNCONFIRMED_MAX = 10_000

export interface PublishLoad {
  readonly messageBytes: number
  /** The load ends at the first of these two limits. */
  readonly messagesMax: number
  readonly endMs: number
}

/** Each load returns the number of messages that it has moved. */
export interface StreamSystem {
  readonly name: string
  readonly processId: number | undefined
  /** Publishing is not the work of that process, so it has no CPU figure. */
  readonly publishesInLoad?: true
  /** Replaces the stream with an empty one. */
  reset(): Promise<void>
  publish(load: PublishLoad): Promise<number>
  /** Absent if the system does not speak AMQP 0-9-1. */
  readonly amqpUri?: string
  /** Reads the stream's `messages` from the first. */
  replay(messages: number): Promise<number>
  stop(): Promise<void>
}

/** A connection that reads into one buffer, so that the load costs less than the broker. */
export class LoadSocket {
  /** The bytes are valid only during the call. */
  onBytes: (bytes: Buffer) => void = () => {}
  readonly socket: Socket
  readonly #failed = Promise.withResolvers<never>()

  constructor(port: number) {
    const buffer = Buffer.allocUnsafeSlow(1_048_576)
    const callback = (length: number): boolean => {
      this.onBytes(buffer.subarray(0, length))
      return true
    }
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true, onread: { buffer, callback } })
    this.socket.on('error', this.#failed.reject)
    this.socket.on('end', () => this.#failed.reject(new Error('the broker closed the connection')))
    this.socket.setTimeout(60_000, () => this.#failed.reject(new Error('the broker has not responded for a minute')))
  }

  /** Resolves when `start` calls back. Rejects if the connection fails first. */
  until<Value>(start: (done: (value: Value) => void) => void): Promise<Value> {
    return Promise.race([new Promise(start), this.#failed.promise])
  }

  /** Sends `batch` again and again within the window. `listen` reports each number of confirmed messages. */
  async publish(
    batch: Buffer,
    load: PublishLoad,
    listen: (confirmed: (count: number) => void) => void,
  ): Promise<number> {
    let [sent, confirmed] = [0, 0]
    await this.until<void>((done) => {
      const proceed = (count: number): void => {
        confirmed += count
        if (sent - confirmed > UNCONFIRMED_MAX - MESSAGES_PER_WRITE) return
        const limit = performance.now() < load.endMs ? Math.min(load.messagesMax, confirmed + UNCONFIRMED_MAX) : 0
        this.socket.cork()
        for (; sent + MESSAGES_PER_WRITE <= limit; sent += MESSAGES_PER_WRITE) this.socket.write(batch)
        this.socket.uncork()
        if (confirmed === sent) done()
      }
      listen(proceed)
      proceed(0)
    })
    this.socket.destroy()
    return confirmed
  }
}
