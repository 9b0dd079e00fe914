/**
 * An AMQP 0-9-1 client of one node with automatic recovery, like those of the Java and .NET libraries. It connects and
 * sets itself up again when its connection has closed. It has no timeouts, so nothing else hides a lack of service.
 */
import { EMPTY_TABLE, type Method } from '@warren/codec'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { AmqpClient, type Content } from './amqp-client.ts'

const CHANNEL = 1
const RECOVERY_GAP_MS = 200

type Options<Kind> = Partial<Omit<Extract<Method, { readonly kind: Kind }>, 'kind' | 'queue'>>

export interface Application {
  readonly vhost: string
  readonly user: string
  /** The exchange to which it publishes. The default is the default exchange. */
  readonly exchange?: string
  /** As in `AmqpClient`. */
  readonly readDelayMs?: number
  /** Called for each new connection. */
  readonly setUp?: (client: RecoveringClient) => void
  readonly delivered?: (body: string, acknowledge: () => void, queue: string) => void
  /** Called when a connection has ended for any reason. */
  readonly closed?: (reason: string) => void
  readonly returned?: (body: string) => void
  /** Called with each confirm, after `confirm.select`. */
  readonly confirmed?: (confirm: Extract<Method, { readonly kind: 'basic.ack' | 'basic.nack' }>) => void
}

export class RecoveringClient {
  /** The number of connections that have been opened. */
  connections = 0
  readonly node: SimNode
  readonly #world: World
  readonly #application: Application
  #connection: { readonly host: SimBroker; readonly client: AmqpClient; isOpen: boolean } | undefined = undefined
  /** The callbacks of the unanswered requests, oldest first. */
  #requests: (() => void)[] = []
  #isStopped = false

  constructor(world: World, node: SimNode, application: Application) {
    this.node = node
    this.#world = world
    this.#application = application
    this.#recover()
  }

  get isOpen(): boolean {
    return this.#connection?.isOpen === true && !this.#connection.host.isEnded
  }

  /** Whether it is connected, and all its requests have been answered. */
  get isReady(): boolean {
    return this.isOpen && this.#requests.length === 0
  }

  /** `succeeded` is not called if the broker refuses the request, which ends the connection. */
  request(method: Method, succeeded: () => void = () => {}): void {
    this.#requests.push(succeeded)
    this.#connection?.client.send(CHANNEL, method)
  }

  declare(queue: string, options: Options<'queue.declare'>, succeeded?: () => void): void {
    const flags = { passive: false, durable: false, exclusive: false, autoDelete: false, noWait: false }
    this.request({ kind: 'queue.declare', queue, ...flags, arguments: EMPTY_TABLE, ...options }, succeeded)
  }

  consume(queue: string, options: Options<'basic.consume'>): void {
    const flags = { noLocal: false, noAck: false, exclusive: false, noWait: false }
    this.request({ kind: 'basic.consume', queue, consumerTag: queue, ...flags, arguments: EMPTY_TABLE, ...options })
  }

  setPrefetch(prefetchCount: number, succeeded?: () => void): void {
    this.request({ kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false }, succeeded)
  }

  /** Publishes a persistent message, if the client is connected. */
  publish(routingKey: string, body: string, mandatory = false): void {
    if (!this.isOpen) return
    const { exchange = '' } = this.#application
    const method = { kind: 'basic.publish', exchange, routingKey, mandatory, immediate: false } as const
    this.#connection?.client.send(CHANNEL, method, { properties: { deliveryMode: 2 }, body: Buffer.from(body) })
  }

  /** Begins an orderly close. The client closes the socket when the broker has answered. */
  close(): void {
    this.#isStopped = true
    if (this.isOpen)
      this.#connection?.client.send(0, {
        kind: 'connection.close',
        replyCode: 200,
        replyText: '',
        classId: 0,
        methodId: 0,
      })
  }

  stop(): void {
    this.#isStopped = true
    this.#connection?.client.destroy()
  }

  #recover(): void {
    if (this.#isStopped) return
    const { application: host, isHealthy, isServing } = this.node
    const isClosed = this.#connection === undefined || this.#connection.host.isEnded
    if (isClosed && host !== undefined && isHealthy && isServing) this.#connect(host)
    this.#world.schedule(RECOVERY_GAP_MS, () => this.#recover())
  }

  #connect(host: SimBroker): void {
    const { vhost, user, setUp, closed, readDelayMs = 0 } = this.#application
    const listener = {
      opened: (): void => {
        connection.isOpen = true
        this.connections += 1
        this.#requests = []
        this.request({ kind: 'channel.open' })
        setUp?.(this)
      },
      received: (_channel: number, method: Method, content: Content | undefined): void =>
        this.#received(connection.client, method, content),
      queueLost: (): void => connection.client.destroy(), // An operator restarts the application.
      closed: (reason: string): void => {
        this.#world.note('closed', user, host.id, reason)
        if (this.#connection === connection) this.#connection = undefined
        closed?.(reason)
      },
    }
    const connection = { host, client: new AmqpClient(host, listener, vhost, user), isOpen: false }
    connection.client.readDelayMs = readDelayMs
    this.#connection = connection
  }

  #received(client: AmqpClient, method: Method, content: Content | undefined): void {
    if (method.kind === 'basic.deliver') {
      const ack = { kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false } as const
      this.#application.delivered?.(String(content?.body), () => client.send(CHANNEL, ack), method.consumerTag)
    } else if (method.kind === 'basic.ack' || method.kind === 'basic.nack') this.#application.confirmed?.(method)
    else if (method.kind === 'basic.return') this.#application.returned?.(String(content?.body))
    else if (method.kind === 'connection.close-ok') client.destroy()
    else if (method.kind.endsWith('-ok')) this.#requests.shift()?.()
  }
}
