/** A protocol that records the calls to its transport and its sinks. Errors are recorded as they are. */
import { contentBitsOffset, type PlainTable, PUBLISH_MANDATORY, plainToTable } from '@warren/codec'
import { type Fake, fake } from '@warren/fakes'
import { present } from '@warren/kernel'
import type { Broker } from '../src/broker.ts'
import type { OpenConnection } from '../src/client-connection.ts'
import type { ProtocolFacts } from '../src/connection-sink.ts'
import { PLAIN_PUBLISH, type PublishMode } from '../src/publishing/special-message.ts'
import type { OpenSession } from '../src/session.ts'
import type { OpenChannel } from '../src/session-channel.ts'
import { contentOf, type TestContent } from './scripted-queue.ts'

export const PROTOCOL = { name: 'Test 1.0', metricsLabel: 'test' }
export const SOCKET = { peerHost: '127.0.0.1', peerPort: 1, host: '127.0.0.1', port: 2 }
const TUNING = { heartbeatSeconds: 0, frameMax: 0, channelMax: 0 }
const TRAFFIC = { receivedBytes: 30, receivedCount: 3, sentBytes: 20, sentCount: 2 }

export interface ClientOptions {
  /** These replace parts of the defaults. */
  readonly transport?: object
  readonly sink?: object
}

export class ScriptedClient {
  readonly connection: OpenConnection
  readonly output = { hasCapacity: (_next?: unknown) => true, isFull: () => false }
  readonly protocolFacts: Fake<ProtocolFacts> = { state: 'running', clientProperties: [], ...TUNING, ...TRAFFIC }
  readonly transport
  readonly channelSink
  channel!: OpenChannel
  /** Records `done`, or the values with which a request has ended. */
  readonly done = (...values: unknown[]) => void this.#effects.push(values.length === 0 ? 'done' : { done: values })
  readonly #effects: unknown[]

  constructor(node: Pick<Broker, 'connect'>, effects: unknown[], { transport, sink }: ClientOptions = {}) {
    this.#effects = effects
    const note = (effect: unknown) => void effects.push(effect)
    this.channelSink = {
      ready() {},
      refused: note,
      aborted: (error: object) => note({ aborted: error }),
      returned: (seqNo: number) => note(`returned ${seqNo}`),
    }
    const destroy = () => note('destroyed')
    this.transport = { facts: SOCKET, pauseReading() {}, resumeReading() {}, destroy, ...transport }
    this.connection = node.connect(PROTOCOL, fake(this.transport), {
      output: this.output,
      refused: note,
      holdInput() {},
      resumeInput() {},
      blocked: (reason) => note(reason === undefined ? 'unblocked' : `blocked: ${reason}`),
      forceClose: (reason) => note(`closed: ${reason}`),
      tick: () => false,
      facts: () => fake(this.protocolFacts),
      ...sink,
    }) as OpenConnection
  }

  get session(): OpenSession | undefined {
    return this.connection.session
  }

  /** Logs in with the user's name as the password, and opens a channel. */
  open(user = 'guest', vhost = '/'): this {
    const { connection } = this
    connection.login.authenticate('PLAIN', { user, password: user }, () =>
      connection.openSession(vhost, () => this.openChannel()),
    )
    return this
  }

  /** The new channel replaces `channel`. */
  openChannel(): OpenChannel {
    const session = present(this.session)
    session.admitChannel((create) => {
      this.channel = create(session.channels.size + 1, this.channelSink) as OpenChannel
    })
    return this.channel
  }

  enableConfirms(): void {
    const confirmed = (seqNo: number) => this.#effects.push(`confirmed ${seqNo}`)
    this.channel.enableConfirms({ confirmed, rejected: (seqNo) => this.#effects.push(`rejected ${seqNo}`) }, () => {})
  }

  publish({
    mandatory = false,
    mode,
    ...content
  }: TestContent & { mandatory?: boolean; mode?: Partial<PublishMode> } = {}): void {
    const source = contentOf(content)
    const bits = contentBitsOffset(source, 0)
    if (mandatory) source[bits] = PUBLISH_MANDATORY
    // A protocol passes a range of its input.
    const input = Buffer.concat([Buffer.alloc(3), source])
    this.channel.publisher.publish(input, 3, 3 + bits, input.length, { ...PLAIN_PUBLISH, ...mode })
  }

  /** The consumer tag is `t` unless `spec` has another. */
  subscribe(
    queue = 'q',
    spec: { arguments?: PlainTable; consumerTag?: string; noAck?: boolean } = {},
    sink: object = {},
  ): void {
    const { consumerTag = 't' } = spec
    const table = plainToTable(spec.arguments ?? {})
    this.channel.subscribe(
      { queue, consumerTag, noAck: false, exclusive: false, ...spec, arguments: table },
      {
        deliver: (tag) => void this.#effects.push(`delivered ${tag}`),
        cancelled: () => void this.#effects.push(`cancelled ${consumerTag}`),
        ...sink,
      },
      this.done,
    )
  }
}
