/** The publishers and consumers of `DiskRun`, and what their confirms and acknowledgements oblige the cluster to. */
import { Ledger } from '@warren/fakes/ledger'
import { AmqpClient } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import type { World } from '../world/world.ts'

const CHANNEL = 1
const PREFETCH_MAX = 10_000

export interface DiskMessage {
  readonly queue: string
  readonly body: string
  confirmedAtMs: number
  /** The machines that had stored the acknowledgement at `atMs`. Undefined unless they are a majority. */
  final: { readonly hosts: readonly string[]; readonly atMs: number } | undefined
  /** A node has crashed while the message was being republished, so its queue may have two copies. */
  mayHaveCopy?: boolean
}

export class DiskClients {
  readonly messages: Ledger<DiskMessage>
  readonly counts = { confirmed: 0, acknowledged: 0 }
  readonly #world: World
  #published = 0
  #clients: AmqpClient[] = []
  #acknowledged: DiskMessage[] = []

  constructor(world: World) {
    this.#world = world
    this.messages = new Ledger((reason) => world.fail(reason))
  }

  publish(host: SimBroker, queue: string, count: number): void {
    const unanswered = new Map<number, string>()
    const client: AmqpClient = new AmqpClient(host, {
      opened: () => {
        client.send(CHANNEL, { kind: 'channel.open' })
        client.send(CHANNEL, { kind: 'confirm.select', noWait: false })
        for (let tag = 1; tag <= count; tag += 1) unanswered.set(tag, this.#publishOne(client, queue))
      },
      received: (_channel, method) => {
        if (method.kind !== 'basic.ack' && method.kind !== 'basic.nack') return
        const last = Number(method.deliveryTag)
        for (const [tag, body] of unanswered) {
          if (tag > last || (tag < last && !method.multiple)) continue
          unanswered.delete(tag)
          if (method.kind === 'basic.ack') this.#confirmed(body)
        }
      },
      closed: () => {},
    })
    this.#clients.push(client)
  }

  /** Acknowledges the first `count` deliveries. A stream is read from its start. */
  consume(host: SimBroker, queue: string, count = PREFETCH_MAX): void {
    const isStream = queue.startsWith('stream')
    let left = count
    const client: AmqpClient = new AmqpClient(host, {
      opened: () => {
        client.send(CHANNEL, { kind: 'channel.open' })
        client.send(CHANNEL, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: count, global: false })
        client.send(CHANNEL, consumeMethod(queue, isStream ? { 'x-stream-offset': 'first' } : {}))
      },
      received: (_channel, method, content) => {
        if (method.kind !== 'basic.deliver') return
        const message = this.messages.get(String(content?.body))
        const isRepeated = message.final !== undefined || (isStream && message.isSettled)
        if (isRepeated && message.mayHaveCopy !== true)
          this.#world.abort(`SIM-DISK-2: ${message.body} is delivered again: ${JSON.stringify(message.final)}`)
        if (left === 0) return

        left -= 1
        message.isSettled = true
        this.#acknowledged.push(message)
        this.counts.acknowledged += 1
        client.send(CHANNEL, { kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false })
      },
      closed: () => {},
    })
    this.#clients.push(client)
  }

  /** Returns the messages that were acknowledged since the last call. */
  takeAcknowledged(): readonly DiskMessage[] {
    return this.#acknowledged.splice(0)
  }

  disconnect(): void {
    for (const client of this.#clients) client.destroy()
    this.#clients = []
    this.#acknowledged = []
  }

  #publishOne(client: AmqpClient, queue: string): string {
    this.#published += 1
    const body = `${queue}:${this.#published}`
    this.messages.add(body, { queue, body, confirmedAtMs: 0, final: undefined })
    client.send(
      CHANNEL,
      { kind: 'basic.publish', exchange: '', routingKey: queue, mandatory: false, immediate: false },
      { properties: { deliveryMode: 2 }, body: Buffer.from(body) },
    )
    return body
  }

  #confirmed(body: string): void {
    const message = this.messages.get(body)
    message.isConfirmed = true
    message.confirmedAtMs = this.#world.nowMs
    this.counts.confirmed += 1
  }
}
