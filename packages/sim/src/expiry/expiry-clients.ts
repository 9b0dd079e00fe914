/** The AMQP clients of an `ExpiryRun` and a `RetentionRun`. */
import { type Method, plainToTable } from '@warren/codec'
import { AmqpClient, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'

/** The bodies of the messages, by what their clients have learned. */
export class ExpiryLedger {
  readonly confirmed = new Set<string>()
  readonly nacked = new Set<string>()
  readonly returned = new Set<string>()
  readonly received = new Set<string>()

  missing(): readonly string[] {
    return [...this.confirmed].filter((id) => !this.returned.has(id) && !this.received.has(id))
  }
}

/** Publishes persistent, mandatory messages, with confirms or in transactions. */
export class MandatoryPublisher {
  isClosed = false
  readonly #name: string
  readonly #ledger: ExpiryLedger
  readonly #isTransactional: boolean
  readonly #client: AmqpClient
  readonly #unanswered = new Set<number>()
  #sequence = 0
  #isReady = false

  constructor(host: SimBroker, ledger: ExpiryLedger, isTransactional: boolean) {
    this.#name = host.nextName('p')
    this.#ledger = ledger
    this.#isTransactional = isTransactional
    this.#client = new AmqpClient(host, {
      opened: () => {
        this.#client.send(1, { kind: 'channel.open' })
        this.#client.send(1, isTransactional ? { kind: 'tx.select' } : { kind: 'confirm.select', noWait: false })
      },
      received: (_channel, method, content) => this.#received(method, content),
      closed: () => {
        this.isClosed = true
      },
    })
  }

  get isReady(): boolean {
    return this.#isReady && !this.#client.isPaused
  }

  /** Publishes one message to each queue, unless the client has to wait. Quorum queues get it at `dueMs`. */
  publish(queues: readonly string[], dueMs?: number): void {
    if (!this.isReady) return
    const delay = dueMs === undefined ? {} : { headers: plainToTable({ 'x-opt-delivery-time': dueMs }) }
    for (const routingKey of queues) {
      this.#sequence += 1
      this.#unanswered.add(this.#sequence)
      const content = {
        properties: { deliveryMode: 2, ...delay },
        body: Buffer.from(`${this.#name}:${this.#sequence}`),
      }
      this.#client.send(
        1,
        { kind: 'basic.publish', exchange: '', routingKey, mandatory: true, immediate: false },
        content,
      )
    }

    if (!this.#isTransactional) return
    this.#isReady = false
    this.#client.send(1, { kind: 'tx.commit' })
  }

  #received(method: Method, content: Content | undefined): void {
    const { confirmed, nacked, returned } = this.#ledger
    if (method.kind === 'basic.return') returned.add(String(content?.body))
    else if (method.kind === 'basic.ack') this.#answered(method, confirmed)
    else if (method.kind === 'basic.nack') this.#answered(method, nacked)
    else if (method.kind === 'tx.commit-ok') this.#answered({ deliveryTag: this.#sequence, multiple: true }, confirmed)
    this.#isReady ||= ['confirm.select-ok', 'tx.select-ok', 'tx.commit-ok'].includes(method.kind)
  }

  #answered({ deliveryTag, multiple }: { deliveryTag: number; multiple: boolean }, ids: Set<string>): void {
    for (const sequence of this.#unanswered) {
      if (multiple ? sequence > deliveryTag : sequence !== deliveryTag) continue
      this.#unanswered.delete(sequence)
      ids.add(`${this.#name}:${sequence}`)
    }
  }
}

/** Fetches and acknowledges messages until the queue is empty, and disconnects. */
export function fetchAll(host: SimBroker, queue: string, ledger: ExpiryLedger, closed = (): void => {}): void {
  const client: AmqpClient = new AmqpClient(host, {
    opened: () => client.send(1, { kind: 'channel.open' }),
    received: (_channel, method, content) => {
      if (method.kind === 'basic.get-ok') {
        ledger.received.add(String(content?.body))
        client.send(1, { kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false })
      }
      if (method.kind === 'basic.get-empty') client.destroy()
      else client.send(1, { kind: 'basic.get', queue, noAck: false })
    },
    closed,
  })
}
