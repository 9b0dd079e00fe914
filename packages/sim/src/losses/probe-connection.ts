/** An AMQP 0-9-1 connection to one queue of a loss probe. It does not recover, and a nack closes it. */
import { type Method, plainToTable } from '@warren/codec'
import { AmqpClient, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { bodyOf, idOf } from '../mirror/checks/message-copy.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import type { World } from '../world/world.ts'
import type { LossLedger, ProbeMessage } from './loss-ledger.ts'
import { BODY_BYTES, KEY_HEADER, LARGE_BODY_BYTES, LOSS_VHOST, type ProbeQueue } from './probe-queues.ts'

const CHANNEL = 1
/** More than any queue of a probe has. */
const PREFETCH = 1_000

type Receive = (message: ProbeMessage, acknowledge: () => void) => void

export class ProbeConnection {
  readonly host: SimBroker
  readonly #world: World
  readonly #ledger: LossLedger
  readonly #queue: ProbeQueue
  readonly #client: AmqpClient
  /** The methods that wait for the end of the handshake. */
  #unsent: (readonly [Method, Content | undefined])[] | undefined = []
  /** By sequence number. */
  readonly #unconfirmed = new Map<number, ProbeMessage>()
  #sequence = 0
  #onConfirmed: () => void = () => {}
  #receive: Receive = () => {}
  #isClosed = false

  constructor(world: World, ledger: LossLedger, host: SimBroker, queue: ProbeQueue) {
    this.host = host
    this.#world = world
    this.#ledger = ledger
    this.#queue = queue
    const listener = {
      opened: (): void => {
        for (const [method, content] of this.#unsent ?? []) this.#client.send(CHANNEL, method, content)
        this.#unsent = undefined
      },
      received: (_channel: number, method: Method, content: Content | undefined) => this.#received(method, content),
      queueLost: (): void => this.close(),
      closed: (): void => {
        this.#isClosed = true
      },
    }
    this.#client = new AmqpClient(host, listener, LOSS_VHOST)
    this.#send({ kind: 'channel.open' })
    this.#send({ kind: 'confirm.select', noWait: false })
  }

  get isClosed(): boolean {
    return this.#isClosed || this.host.isEnded
  }

  close(): void {
    this.#client.destroy()
  }

  /** Publishes `count` persistent messages at once, and calls `confirmed` when no publish is unconfirmed. */
  publish(side: string, count: number, confirmed: () => void): readonly ProbeMessage[] {
    const { name, kind } = this.#queue
    const messages = Array.from({ length: count }, () => this.#ledger.publish(this.#queue, side, this.host.metadata()))
    this.#onConfirmed = confirmed
    for (const message of messages) {
      this.#sequence += 1
      this.#unconfirmed.set(this.#sequence, message)
      const properties = { deliveryMode: 2, headers: plainToTable({ [KEY_HEADER]: message.key }) }
      const body = Buffer.from(bodyOf(message.id, kind === 'sized' ? LARGE_BODY_BYTES : BODY_BYTES))
      const flags = { mandatory: true, immediate: false }
      this.#send({ kind: 'basic.publish', exchange: '', routingKey: name, ...flags }, { properties, body })
    }
    return messages
  }

  /** A stream is read from its start. */
  consume(receive: Receive): void {
    const { name, type } = this.#queue
    this.#receive = receive
    this.#send({ kind: 'basic.qos', prefetchSize: 0, prefetchCount: PREFETCH, global: false })
    this.#send(consumeMethod(name, type === 'stream' ? { 'x-stream-offset': 'first' } : {}))
  }

  #send(method: Method, content?: Content): void {
    if (this.#unsent === undefined) this.#client.send(CHANNEL, method, content)
    else this.#unsent.push([method, content])
  }

  #received(method: Method, content: Content | undefined): void {
    if (method.kind === 'basic.ack') this.#confirm(method.deliveryTag, method.multiple)
    else if (method.kind === 'basic.nack' || method.kind === 'basic.return') this.close()
    else if (method.kind === 'basic.deliver' && content !== undefined) {
      const message = this.#ledger.find(this.#queue, idOf(content.body))
      this.#world.note('deliver', message.id, this.#queue.name, this.host.id)
      this.#receive(message, () => {
        message.mayBeGone = true
        this.#send({ kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false })
      })
    }
  }

  #confirm(sequence: number, isCumulative: boolean): void {
    for (const [each, message] of this.#unconfirmed) {
      if (each > sequence || (each < sequence && !isCumulative)) continue
      this.#unconfirmed.delete(each)
      message.confirmedMs = this.#world.nowMs
      this.#world.note('confirm', message.id, this.#queue.name, this.host.id)
    }
    if (this.#unconfirmed.size === 0) this.#onConfirmed()
  }
}
