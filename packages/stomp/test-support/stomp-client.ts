/** A STOMP client on a transport in memory. It has its own parser, so that it does not share the broker's mistakes. */
import { createHash } from 'node:crypto'
import type { ProtocolConnection } from '@warren/session'
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { TestTransport } from '../../amqp/test-support/test-transport.ts'
import { DEFAULT_STOMP_CONFIG, type StompConfig } from '../src/commands/stomp-config.ts'
import { stompProtocol } from '../src/index.ts'

export type HeaderValues = Readonly<Record<string, string | number | boolean>>

export interface ReceivedFrame {
  readonly command: string
  /** Not unescaped. */
  readonly headers: Readonly<Record<string, string>>
  /** One character for each byte. */
  readonly body: string
}

export interface ClientOptions {
  readonly node?: string
  readonly peerHost?: string
  readonly config?: Partial<StompConfig>
}

export class StompClient {
  readonly transport: TestTransport
  heartbeats = 0
  readonly #cluster: BrokerCluster
  readonly #connection: ProtocolConnection
  #isClosed = false

  constructor(cluster: BrokerCluster, { node = 'a', peerHost, config }: ClientOptions = {}) {
    const md5 = (bytes: Uint8Array): Buffer => createHash('md5').update(bytes).digest()
    this.#cluster = cluster
    this.transport = new TestTransport(cluster.time, peerHost)
    this.transport.closed = () => this.vanish()
    const protocol = stompProtocol({ ...DEFAULT_STOMP_CONFIG, ...config }, md5)
    this.#connection = protocol.accept(this.transport, cluster.node(node).broker)
  }

  /** A client that has logged in, by default as guest with STOMP 1.2. */
  static async open(
    cluster: BrokerCluster,
    headers: HeaderValues = {},
    options: ClientOptions = {},
  ): Promise<StompClient> {
    const client = new StompClient(cluster, options)
    const [answer] = await client.send('CONNECT', { 'accept-version': '1.2', ...headers }).frames()
    if (answer?.command !== 'CONNECTED') throw new Error(`not connected: ${answer?.body}`)
    return client
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** The headers are not escaped. */
  send(command: string, headers: HeaderValues = {}, body = ''): this {
    const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`)
    return this.bytes(
      Buffer.concat([Buffer.from(`${command}\n${lines.join('')}\n`), Buffer.from(`${body}\0`, 'latin1')]),
    )
  }

  /** The chunk is overwritten afterwards, as a socket's shared buffer is. */
  bytes(input: string | Uint8Array): this {
    const chunk = Buffer.concat([Buffer.from(input), Buffer.from('\n\n\0')])
    if (!this.#isClosed) this.#connection.receive(chunk, chunk.length - 3)
    chunk.fill('?')
    return this
  }

  /** The transport closes without a DISCONNECT. */
  vanish(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#connection.transportClosed()
  }

  /** The frames since the last call. */
  async frames(): Promise<ReceivedFrame[]> {
    await this.#cluster.quiet()
    const frames: ReceivedFrame[] = []
    for (let input = this.transport.take(); input.length > 0;) {
      if (input[0] === 0x0a) {
        this.heartbeats += 1
        input = input.subarray(1)
        continue
      }
      const bodyStart = input.indexOf('\n\n') + 2
      const [command = '', ...lines] = input.toString('utf8', 0, bodyStart - 2).split('\n')
      const headers = Object.fromEntries(lines.map((line) => line.split(/:(.*)/s, 2)))
      const bodyEnd = bodyStart + Number(headers['content-length'] ?? 0)
      if (input.toString('latin1', bodyEnd, bodyEnd + 2) !== '\0\n') throw new Error(`malformed frame: ${input}`)
      frames.push({ command, headers, body: input.toString('latin1', bodyStart, bodyEnd) })
      input = input.subarray(bodyEnd + 2)
    }
    return frames
  }

  /** Each new frame as `MESSAGE body`, `RECEIPT id` or `ERROR message`, with the id of an error's receipt. */
  async summary(): Promise<string[]> {
    return (await this.frames()).map(({ command, headers, body }) => {
      const parts = command === 'MESSAGE' ? [body] : [headers['message'], headers['receipt-id']]
      return [command, ...parts].filter((part) => part !== undefined).join(' ')
    })
  }
}
