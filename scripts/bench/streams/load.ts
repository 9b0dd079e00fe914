// What every system of the `streams` benchmark offers, and the socket that its load uses.
import { connect, type Socket } from 'node:net'

export const STREAM = 'bench'
/** The window is the default of RabbitMQ's Java stream client. */
export const BATCHED = { messagesPerFrame: 100, unconfirmedMax: 10_000 }
/** Each busy stream gets one frame per interval: 50 MB/s in all. */
export const BUSY = { streams: 100, messageBytes: 1024, messagesPerFrame: 10, intervalMs: 20, unconfirmedMax: 50_000 }

export interface Latency {
  readonly p50: number
  readonly p99: number
}

export interface PublishLoad {
  readonly messageBytes: number
  readonly messagesPerFrame: number
  readonly unconfirmedMax: number
  /** The load ends at the first of these two limits. */
  readonly messagesMax: number
  readonly endMs: number
}

/** Each load returns the number of messages that it has moved. */
export interface StreamSystem {
  readonly name: string
  readonly processId: number | undefined
  /** Replaces the stream with an empty one. */
  reset(): Promise<void>
  publish(load: PublishLoad): Promise<number>
  readonly amqpUri: string
  /** Reads the stream's `messages` from the first. */
  replay(messages: number): Promise<number>
  /** The confirm latency of a durable queue at 2,000 persistent messages per second, in milliseconds. */
  queueLatency(seconds: number): Promise<Latency>
  /** Publishes the load `BUSY` until `isOver`. */
  keepBusy(isOver: () => boolean): Promise<number>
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

  /** Keeps the window full of copies of `frame`, with one write for each read of confirms that `listen` reports. */
  async publish(
    frame: Buffer,
    { messagesPerFrame, unconfirmedMax, messagesMax, endMs }: PublishLoad,
    listen: (confirmed: (count: number) => void) => void,
  ): Promise<number> {
    const window = Buffer.alloc((frame.length * unconfirmedMax) / messagesPerFrame, frame)
    let [sent, confirmed] = [0, 0]
    await this.until<void>((done) => {
      const proceed = (count: number): void => {
        confirmed += count
        const limit = performance.now() < endMs ? Math.min(messagesMax, confirmed + unconfirmedMax) : sent
        const frames = Math.floor((limit - sent) / messagesPerFrame)
        if (frames > 0) this.socket.write(window.subarray(0, frames * frame.length))
        sent += frames * messagesPerFrame
        if (confirmed === sent) done()
      }
      listen(proceed)
      proceed(0)
    })
    this.socket.destroy()
    return confirmed
  }
}
