// A frame-level client of the stream protocol, over a socket or in memory.
import { connect } from 'node:net'
import {
  type Field,
  type OffsetSpec,
  offsetSpec,
  type PublishedEntry,
  publishFrame,
  type StreamCommand,
  sized,
  streamFrame,
  u8,
  u16,
  u32,
} from './stream-requests.ts'
import { decodeStreamFrame, type StreamFrame } from './stream-responses.ts'

const WAIT_MS = 20_000

interface StreamWire {
  write(bytes: Buffer): void
  /** Resolves when more input may have arrived. Rejects if none will. */
  wait(): Promise<void>
  close(): void
}

export interface StreamLogin {
  readonly user?: string
  readonly password?: string
  readonly vhost?: string
  readonly heartbeat?: number
  readonly frameMax?: number
}

type Fields = StreamFrame['fields']

export class StreamClient {
  /** The frames that no call has taken yet. */
  readonly frames: StreamFrame[] = []
  isClosed = false
  readonly #wire: StreamWire
  #input: Buffer = Buffer.alloc(0)
  #correlation = 0

  constructor(wire: StreamWire) {
    this.#wire = wire
  }

  /** Connects to a port of a node on this machine. Nothing is sent yet. */
  static connect(port: number, host = '127.0.0.1'): StreamClient {
    const socket = connect({ port, host, noDelay: true })
    let wake = (): void => {}
    const wait = (): Promise<void> =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(() => reject(new Error(`no stream frame within ${WAIT_MS} ms`)), WAIT_MS)
        wake = () => resolve(clearTimeout(timer))
      })
    const client = new StreamClient({ write: (bytes) => socket.write(bytes), wait, close: () => socket.destroy() })
    socket.on('data', (bytes: Buffer) => {
      client.receive(bytes)
      wake()
    })
    socket.on('error', () => socket.destroy())
    socket.on('close', () => {
      client.isClosed = true
      wake()
    })
    return client
  }

  receive(bytes: Buffer): void {
    this.#input = Buffer.concat([this.#input, bytes])
    while (this.#input.length >= 4 && this.#input.length >= 4 + this.#input.readUInt32BE()) {
      const end = 4 + this.#input.readUInt32BE()
      this.frames.push(decodeStreamFrame(this.#input.subarray(4, end)))
      this.#input = this.#input.subarray(end)
    }
  }

  write(bytes: Buffer): void {
    this.#wire.write(bytes)
  }

  send(command: StreamCommand | number, ...fields: readonly Field[]): void {
    this.write(streamFrame(command, fields))
  }

  /** Sends a request and returns the fields of its response. */
  async request(command: StreamCommand, ...fields: readonly Field[]): Promise<Fields> {
    this.#correlation += 1
    const correlation = this.#correlation
    this.send(command, u32(correlation), ...fields)
    return (await this.take((frame) => frame.isResponse && frame.correlation === correlation)).fields
  }

  async next(command: StreamCommand): Promise<Fields> {
    return (await this.take((frame) => frame.command === command)).fields
  }

  /** Waits for the first matching frame. */
  async take(matches: (frame: StreamFrame) => boolean): Promise<StreamFrame> {
    for (;;) {
      const found = this.frames.find(matches)
      if (found !== undefined) return this.frames.splice(this.frames.indexOf(found), 1)[0] ?? found
      if (this.isClosed) throw new Error(`the connection closed after ${JSON.stringify(this.frames.at(-1)?.fields)}`)
      await this.#wire.wait()
    }
  }

  async closed(): Promise<void> {
    while (!this.isClosed) await this.#wire.wait()
  }

  destroy(): void {
    this.#wire.close()
  }

  authenticate(user: string, password: string): Promise<Fields> {
    return this.request('saslAuthenticate', 'PLAIN', sized(`\0${user}\0${password}`))
  }

  /** Returns the response to Open, or the response that refused the password. */
  async logIn(login: StreamLogin = {}): Promise<Fields> {
    const { user = 'guest', password = user, vhost = '/', heartbeat = 0 } = login
    await this.request('peerProperties', { product: 'testkit', connection_name: 'test' })
    await this.request('saslHandshake')
    const authenticated = await this.authenticate(user, password)
    if (authenticated.code !== 1) return authenticated
    const tune = await this.next('tune')
    this.send('tune', u32(login.frameMax ?? tune.frameMax), u32(heartbeat))
    return this.request('open', vhost)
  }

  /** Publishes one frame, and returns the confirmed ids and the `[id, code]` pairs of the errors. */
  async publish(publisher: number, entries: readonly PublishedEntry[]): Promise<unknown[]> {
    this.write(publishFrame(publisher, entries))
    const outcomes: unknown[] = []
    while (outcomes.length < entries.length) {
      const { fields } = await this.take(({ command }) => command === 'confirm' || command === 'publishError')
      outcomes.push(...(fields.ids ?? fields.errors))
    }
    return outcomes
  }

  subscribe(id: number, stream: string, from: OffsetSpec, credit = 100, properties = {}): Promise<Fields> {
    return this.request('subscribe', u8(id), stream, offsetSpec(from), u16(credit), properties)
  }

  /** Takes chunks until they hold at least `count` messages, and returns these as `offset:content`. */
  async messages(subscription: number, count: number): Promise<string[]> {
    const messages: string[] = []
    const isChunk = ({ command, fields }: StreamFrame): boolean =>
      command === 'deliver' && fields.subscription === subscription
    while (messages.length < count) {
      const { offset, messages: contents } = (await this.take(isChunk)).fields
      messages.push(...contents.map((content, i) => `${offset + i}:${content}`))
    }
    return messages
  }

  /** Waits for a ConsumerUpdate and answers it. Without `from`, the subscription keeps its offset. */
  async answerConsumerUpdate(from?: OffsetSpec): Promise<Fields> {
    const { correlation = 0, fields } = await this.take(({ command }) => command === 'consumerUpdate')
    this.send(0x801a, u32(correlation), u16(1), from === undefined ? u16(0) : offsetSpec(from))
    return fields
  }
}
