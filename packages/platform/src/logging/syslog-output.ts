/** Sends log lines to a syslog server. Lines wait while there is no connection, up to a limit. */
import { createSocket } from 'node:dgram'
import { connect, isIP, type Socket } from 'node:net'
import { hostname } from 'node:os'
import { connect as connectTls } from 'node:tls'
import type { SyslogConfig } from '@warren/config'
import { connectToHost } from '@warren/rpc'
import { outgoingContext } from '../tls/outgoing-context.ts'
import type { EventLevel } from './log-format.ts'

const SEVERITIES: Readonly<Record<EventLevel, number>> = { error: 3, warn: 4, info: 6, debug: 7 }
const WAITING_BYTES_MAX = 1_048_576
/** The default limit of rsyslog. */
const DATAGRAM_BYTES_MAX = 8096
const RECONNECT_MS = 1000
const CONNECT_TIMEOUT_MS = 10_000
/** A host that refuses a datagram reports that within this time. */
const REFUSAL_MS = 1000
/** A pending write keeps the process alive, so a server that has stopped reading delays the exit by this long. */
const END_MS_MAX = 2_000

export class SyslogOutput {
  readonly #config: SyslogConfig
  readonly #onProblem: (error: unknown) => void
  readonly #hostName = hostname()
  /** Undefined without a connection. */
  #send: ((message: Buffer, done: () => void) => void) | undefined
  #waiting: Buffer[] = []
  /** Includes the bytes that the socket has not sent yet. */
  #waitingBytes = 0
  /** The time of the first message on this connection. */
  #firstSentAtMs: number | undefined
  #disconnect: (() => void) | undefined
  #timer: NodeJS.Timeout | undefined
  #isEnding = false

  constructor(config: SyslogConfig, onProblem: (error: unknown) => void) {
    this.#config = config
    this.#onProblem = onProblem
    this.#connect()
  }

  /** False while a line may never reach the server. */
  get isDelivering(): boolean {
    if (this.#firstSentAtMs === undefined) return false
    return !this.#config.isUdp || performance.now() - this.#firstSentAtMs > REFUSAL_MS
  }

  /** Throws if too many lines are waiting. */
  write(line: string, level: EventLevel): void {
    const message = Buffer.from(`${this.#header(level)} ${line.trimEnd()}`)
    if (this.#waitingBytes + message.length > WAITING_BYTES_MAX) throw new Error('the send buffer is full')
    this.#waitingBytes += message.length
    this.#waiting.push(message)
    this.#flush()
  }

  /** Closes the connection once the waiting lines are sent, or after `END_MS_MAX`. It does not reconnect any more. */
  end(): void {
    this.#isEnding = true
    const awaitsReconnect = this.#disconnect === undefined
    if (this.#waitingBytes === 0 || awaitsReconnect) this.close()
    else setTimeout(() => this.close(), END_MS_MAX).unref()
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#disconnect?.()
    this.#disconnect = undefined
    this.#send = undefined
    this.#firstSentAtMs = undefined
  }

  #header(level: EventLevel): string {
    const { facility, protocol, identity } = this.#config
    const priority = `<${facility * 8 + SEVERITIES[level]}>`
    const now = new Date()
    if (protocol === 'rfc5424')
      return `${priority}1 ${now.toISOString()} ${this.#hostName} ${identity} ${process.pid} - -`
    const time = `${now.toDateString().slice(4, 7)} ${String(now.getDate()).padStart(2)} ${now.toTimeString().slice(0, 8)}`
    return `${priority}${time} ${this.#hostName.split('.')[0]} ${identity}[${process.pid}]:`
  }

  #flush(): void {
    if (this.#send === undefined) return
    for (const message of this.#waiting.splice(0)) {
      this.#firstSentAtMs ??= performance.now()
      this.#send(message, () => {
        this.#waitingBytes -= message.length
        if (this.#isEnding && this.#waitingBytes === 0) this.close()
      })
    }
  }

  #connect(): void {
    this.#timer = setTimeout(() => this.#failed(new Error('the connection timed out')), CONNECT_TIMEOUT_MS).unref()
    try {
      if (this.#config.isUdp) this.#connectUdp()
      else this.#connectTcp()
    } catch (error) {
      this.#failed(error)
    }
  }

  #connectUdp(): void {
    const { host, port } = this.#config
    const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4').unref()
    this.#disconnect = () =>
      socket
        .removeAllListeners('error')
        .on('error', () => undefined)
        .close()
    socket.on('error', (error) => this.#failed(error))
    socket.once('connect', () =>
      this.#connected((message, done) =>
        socket.send(message.subarray(0, DATAGRAM_BYTES_MAX), (error) => {
          done()
          if (error) socket.emit('error', error)
        }),
      ),
    )
    socket.connect(port, host)
  }

  /** Each message follows its length (RFC 6587 §3.4.1). */
  #connectTcp(): void {
    const { host, port, tls } = this.#config
    const name = isIP(host) === 0 ? { servername: host } : {}
    const secure = tls && { ...name, ...outgoingContext(tls) }
    const open = (route: object): Socket => {
      const place = { host, port, ...route }
      return (secure === undefined ? connect(place) : connectTls({ ...place, ...secure })).unref()
    }
    const connected = (socket: Socket): void => {
      const begin = (): void => this.#connected((message, done) => socket.write(`${message.length} ${message}`, done))
      this.#disconnect = () => socket.destroy()
      socket.on('error', (error) => this.#failed(error))
      socket.once('end', () => this.#failed(new Error('the server closed the connection')))
      socket.resume()
      if (secure === undefined) begin()
      else socket.once('secureConnect', begin)
    }
    this.#disconnect = connectToHost({ host, open }, { connected, failed: (error) => this.#failed(error) })
  }

  #connected(send: (message: Buffer, done: () => void) => void): void {
    clearTimeout(this.#timer)
    this.#send = send
    this.#flush()
  }

  #failed(error: unknown): void {
    this.close()
    if (!this.#isEnding) this.#timer = setTimeout(() => this.#connect(), RECONNECT_MS).unref()
    this.#onProblem(error)
  }
}
