/**
 * A minimal AMQP client connection: login, synchronous methods on any channel, and deliveries and confirms that are
 * read in place from a single read buffer.
 */
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import {
  ByteWriter,
  encodeMethodFrame,
  FrameScanner,
  type Method,
  type MethodKind,
  PROTOCOL_HEADER,
} from '@warren/codec'
import { type AmqpUri, addressText } from '../options/amqp-uri.ts'
import { type ConnectionListener, FrameDispatcher } from './frame-dispatcher.ts'
import { LoadError, socketErrorText } from './load-error.ts'

const READ_BYTES = 262144 // Several times the size of a typical socket read.
/** Node.js then abandons an address for the next one. Its default is too short for a distant broker or a lost SYN. */
const ADDRESS_MS = 4000
const LOGIN_MS_MAX = 10_000
const CALL_MS_MAX = 30_000 // A busy broker may be slow to declare.
const CLOSE_MS_MAX = 10_000 // The close waits behind all publishes that the broker has not read yet.
const FRAME_BYTES_MAX = 131072

interface Call {
  readonly expected: MethodKind
  readonly settle: (outcome: Method | LoadError) => void
}

export class AmqpConnection {
  readonly address: string
  #listener: ConnectionListener | undefined
  readonly #socket: Socket
  readonly #writer = new ByteWriter()
  readonly #scanner = new FrameScanner(FRAME_BYTES_MAX)
  readonly #dispatcher: FrameDispatcher
  /** The pending call of each channel. A channel has at most one. */
  readonly #calls = new Map<number, Call>()
  #frameBytesMax = FRAME_BYTES_MAX
  #failure: LoadError | undefined
  #closing: Promise<void> | undefined

  private constructor(uri: AmqpUri) {
    this.address = addressText(uri)
    const buffer = Buffer.allocUnsafeSlow(READ_BYTES)
    const onread = {
      buffer,
      callback: (bytes: number) => {
        this.#received(buffer, bytes)
        return true
      },
    }
    const place = { host: uri.host, port: uri.port, noDelay: true, onread, autoSelectFamilyAttemptTimeout: ADDRESS_MS }
    const name = isIP(uri.host) === 0 ? { servername: uri.host } : {}
    // `onread` is documented for TLS but missing from its type declarations.
    this.#socket = uri.hasTls ? connectTls({ ...place, ...name }) : connect(place)
    this.#dispatcher = new FrameDispatcher(this.#scanner, (channel, method) => this.#methodReceived(channel, method))
    this.#socket.on('error', (error) => this.#fail(this.#lost(socketErrorText(error))))
    this.#socket.on('end', () => this.#fail(this.#lost('the broker closed the connection unexpectedly')))
    this.#socket.on('close', () => this.#fail(this.#lost('the connection is closed')))
  }

  /** Connects and logs in. `name` is the connection name that the broker shows. `signal` aborts the login. */
  static async open(uri: AmqpUri, name: string, signal: AbortSignal): Promise<AmqpConnection> {
    const connection = new AmqpConnection(uri)
    const abort = (): void => connection.#fail(new LoadError('interrupted'))
    signal.addEventListener('abort', abort)
    try {
      if (signal.aborted) abort()
      await connection.#login(uri, name)
    } catch (error) {
      connection.#socket.destroy()
      throw error
    } finally {
      signal.removeEventListener('abort', abort)
    }
    return connection
  }

  /** The negotiated frame_max. */
  get frameBytesMax(): number {
    return this.#frameBytesMax
  }

  listen(listener: ConnectionListener): void {
    this.#listener = listener
    this.#dispatcher.listener = listener
    if (this.#failure !== undefined) listener.failed(this.#failure)
  }

  /** `bytes` must not change until `done` is called. */
  write(bytes: Uint8Array, done?: () => void): void {
    this.#socket.write(bytes, done)
  }

  /** Sends a method and waits for `expected`. Throws a LoadError when the broker refuses or does not answer. */
  call(channel: number, method: Method, expected: MethodKind): Promise<Method> {
    return this.#expect(channel, expected, CALL_MS_MAX, () => this.send(channel, method), `no reply to ${method.kind}`)
  }

  send(channel: number, method: Method): void {
    this.#writer.reset()
    encodeMethodFrame(method, channel, this.#writer)
    this.#socket.write(this.#writer.toBuffer())
  }

  async openChannel(channel: number): Promise<void> {
    await this.call(channel, { kind: 'channel.open' }, 'channel.open-ok')
  }

  /** Sends connection.close and waits a limited time for the reply. Never throws, and may be called again. */
  close(): Promise<void> {
    this.#closing ??= this.#closeGracefully()
    return this.#closing
  }

  async #closeGracefully(): Promise<void> {
    if (this.#failure === undefined) {
      const close = { kind: 'connection.close', replyCode: 200, replyText: 'bye', classId: 0, methodId: 0 } as const
      const answer = this.#expect(
        0,
        'connection.close-ok',
        CLOSE_MS_MAX,
        () => this.send(0, close),
        'no reply to connection.close',
      )
      await answer.catch(() => undefined) // Whatever the reason, the socket is closed next.
    }
    this.#socket.destroy()
  }

  async #login(uri: AmqpUri, name: string): Promise<void> {
    const timeout = 'no AMQP handshake (check the port)'
    await this.#expect(0, 'connection.start', LOGIN_MS_MAX, () => this.#socket.write(PROTOCOL_HEADER), timeout)
    const startOk: Method = {
      kind: 'connection.start-ok',
      clientProperties: [
        { name: 'product', value: { type: 'longstr', value: 'warren-perf' } },
        { name: 'connection_name', value: { type: 'longstr', value: name } },
        {
          name: 'capabilities',
          value: {
            type: 'table',
            value: [
              'authentication_failure_close',
              'connection.blocked',
              'basic.nack',
              'publisher_confirms',
              'consumer_cancel_notify',
            ].map((capability) => ({ name: capability, value: { type: 'bool', value: true } })),
          },
        },
      ],
      mechanism: 'PLAIN',
      response: Buffer.from(`\0${uri.user}\0${uri.password}`),
      locale: 'en_US',
    }
    const tune = await this.call(0, startOk, 'connection.tune')
    if (tune.kind !== 'connection.tune') return // The call has checked it.
    const offered = tune.frameMax === 0 ? FRAME_BYTES_MAX : tune.frameMax
    this.#frameBytesMax = Math.min(offered, FRAME_BYTES_MAX)
    // Heartbeats are disabled, because the load itself shows whether the broker is alive.
    this.send(0, {
      kind: 'connection.tune-ok',
      channelMax: tune.channelMax,
      frameMax: this.#frameBytesMax,
      heartbeat: 0,
    })
    await this.call(0, { kind: 'connection.open', virtualHost: uri.vhost }, 'connection.open-ok')
  }

  #expect(channel: number, expected: MethodKind, msMax: number, act: () => void, timeout: string): Promise<Method> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) {
        reject(this.#failure)
        return
      }
      const timer = setTimeout(() => this.#fail(this.#lost(`${timeout} within ${msMax / 1000} s`)), msMax)
      const settle = (outcome: Method | LoadError): void => {
        clearTimeout(timer)
        this.#calls.delete(channel)
        if (outcome instanceof LoadError) reject(outcome)
        else resolve(outcome)
      }
      this.#calls.set(channel, { expected, settle })
      act()
    })
  }

  #received(buffer: Buffer, bytes: number): void {
    const problem = this.#dispatcher.receive(buffer, bytes)
    if (problem !== undefined) {
      const isGreeting = buffer.toString('latin1', 0, 4) === 'AMQP'
      this.#fail(
        this.#lost(isGreeting ? 'the broker does not speak AMQP 0-9-1' : `the broker sent invalid AMQP: ${problem}`),
      )
    }
    this.#listener?.turnEnded()
  }

  #methodReceived(channel: number, method: Method): void {
    const call = this.#calls.get(channel)
    switch (method.kind) {
      case 'connection.close':
        this.send(0, { kind: 'connection.close-ok' })
        this.#fail(
          new LoadError(
            `${this.address} closed the connection: ${method.replyCode} ${method.replyText}`,
            method.replyCode,
          ),
        )
        break
      case 'channel.close':
        this.send(channel, { kind: 'channel.close-ok' })
        this.#channelClosed(
          channel,
          new LoadError(
            `${this.address} closed the channel: ${method.replyCode} ${method.replyText}`,
            method.replyCode,
          ),
        )
        break
      case 'basic.cancel':
        this.#fail(
          new LoadError(
            `${this.address} cancelled consumer '${method.consumerTag}': its queue was deleted or is unavailable`,
          ),
        )
        break
      case 'connection.blocked':
      case 'connection.unblocked':
        this.#listener?.blocked(method.kind === 'connection.blocked')
        break
      default:
        if (call?.expected === method.kind) call.settle(method)
    }
  }

  /** The error goes to the pending call if there is one. Otherwise it ends the run. */
  #channelClosed(channel: number, error: LoadError): void {
    const call = this.#calls.get(channel)
    if (call === undefined) this.#fail(error)
    else call.settle(error)
  }

  #lost(reason: string): LoadError {
    return new LoadError(`connection to ${this.address}: ${reason}`)
  }

  #fail(error: LoadError): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    this.#socket.destroy()
    for (const call of [...this.#calls.values()]) call.settle(error)
    if (this.#closing === undefined) this.#listener?.failed(error)
  }
}
