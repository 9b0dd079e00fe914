/** A scripted AMQP client with one channel. Each request runs the cluster until it has been answered. */
import {
  type BasicProperties,
  EMPTY_TABLE,
  type FieldTable,
  type Method,
  type PlainTable,
  plainToTable,
} from '@warren/codec'
import { AmqpClient } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'

const CHANNEL = 1
const PREFETCH_MAX = 65_535
const ANSWER_MS_MAX = 15_000

export interface StallQueue {
  readonly queue: string
  readonly durable: boolean
  readonly exclusive?: boolean
  readonly autoDelete?: boolean
  readonly arguments?: FieldTable
}

export class StallClient {
  /** Why the broker has closed the connection or its channel. */
  closedWith: string | undefined = undefined
  readonly received: { readonly body: string; readonly isRedelivered: boolean }[] = []
  readonly #cluster: SimCluster
  readonly #host: SimBroker
  readonly #client: AmqpClient
  readonly #answers: Method[] = []
  #isOpen = false

  private constructor(cluster: SimCluster, host: SimBroker) {
    this.#cluster = cluster
    this.#host = host
    this.#client = new AmqpClient(host, {
      opened: () => {
        this.#isOpen = true
      },
      received: (_channel, method, content) => {
        if (method.kind === 'basic.deliver')
          this.received.push({ body: `${content?.body}`, isRedelivered: method.redelivered })
        else this.#answers.push(method)
      },
      closed: (reason) => {
        this.closedWith = reason
      },
    })
  }

  static async open(cluster: SimCluster, host: SimBroker, hasConfirms = true): Promise<StallClient> {
    const client = new StallClient(cluster, host)
    await cluster.until('a client has connected', ANSWER_MS_MAX, () => client.#isOpen)
    await client.#ask({ kind: 'channel.open' })
    if (hasConfirms) await client.#ask({ kind: 'confirm.select', noWait: false })
    return client
  }

  get deliveries(): number {
    return this.received.length
  }

  get isConnected(): boolean {
    return this.closedWith === undefined && !this.#host.isEnded
  }

  /** Returns the number of ready messages, or undefined if the broker refuses. */
  declare(spec: StallQueue, passive = false): Promise<number | undefined> {
    return this.beginDeclare(spec, passive)()
  }

  /** As `declare`, but only the returned function waits for the response. */
  beginDeclare(spec: StallQueue, passive = false): () => Promise<number | undefined> {
    const defaults = { exclusive: false, autoDelete: false, noWait: false, arguments: EMPTY_TABLE }
    this.#client.send(CHANNEL, { kind: 'queue.declare', ...defaults, ...spec, passive })
    return async () => {
      const answer = await this.#answer()
      return answer?.kind === 'queue.declare-ok' ? answer.messageCount : undefined
    }
  }

  /** Returns whether the transient message was confirmed. */
  async publish(queue: string): Promise<boolean> {
    this.send(queue, queue)
    return (await this.#answer())?.kind === 'basic.ack'
  }

  send(queue: string, body: string, properties: BasicProperties = {}): void {
    const method = {
      kind: 'basic.publish',
      exchange: '',
      routingKey: queue,
      mandatory: false,
      immediate: false,
    } as const
    this.#client.send(CHANNEL, method, { properties, body: Buffer.from(body) })
  }

  /** A consumer of a stream has `streamArguments`. */
  async consume(queue: string, noAck = false, streamArguments?: PlainTable): Promise<void> {
    if (streamArguments !== undefined)
      await this.#ask({ kind: 'basic.qos', prefetchSize: 0, prefetchCount: PREFETCH_MAX, global: false })
    const flags = { noLocal: false, noAck, exclusive: false, noWait: false }
    await this.#ask({
      kind: 'basic.consume',
      queue,
      consumerTag: '',
      ...flags,
      arguments: plainToTable(streamArguments ?? {}),
    })
  }

  /** Returns whether the broker has answered the close. */
  async closeInOrder(): Promise<boolean> {
    const answer = await this.#ask({ kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
    this.close()
    return answer?.kind === 'channel.close-ok'
  }

  close(): void {
    this.#client.destroy()
  }

  #ask(method: Method): Promise<Method | undefined> {
    this.#client.send(CHANNEL, method)
    return this.#answer()
  }

  async #answer(): Promise<Method | undefined> {
    const isAnswered = (): boolean => this.#answers.length > 0 || this.closedWith !== undefined
    await this.#cluster.until('a request is answered', ANSWER_MS_MAX, isAnswered)
    return this.#answers.shift()
  }
}
