/**
 * The users of one start of a node: an AMQP client that publishes with confirms and gets messages, and reconnects when
 * it is closed, and an operator who adds and deletes users.
 */
import type { Method } from '@warren/codec'
import type { QueueName, UserName } from '@warren/kernel'
import { AmqpClient, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { World } from '../world/world.ts'
import type { PairLedger } from './pair-ledger.ts'

const CHANNEL = 1
const REQUEST_GAP_MS_MAX = 250
const REVOCATION_GAP_MS_MAX = 1500

export class PairClient {
  readonly #world: World
  readonly #host: SimBroker
  readonly #ledger: PairLedger
  readonly #queues: readonly QueueName[]
  #client: AmqpClient | undefined = undefined
  #isOpen = false
  #isGetting = false
  /** The unconfirmed messages of the present connection, by their delivery tags. */
  readonly #unconfirmed = new Map<number, string>()
  #published = 0

  /** `queues` is empty until they have been declared. */
  constructor(world: World, host: SimBroker, ledger: PairLedger, queues: readonly QueueName[]) {
    this.#world = world
    this.#host = host
    this.#ledger = ledger
    this.#queues = queues
    host.repeat(REQUEST_GAP_MS_MAX, () => this.#act())
    host.repeat(REVOCATION_GAP_MS_MAX, () => this.#revoke())
  }

  #act(): void {
    const queue = this.#world.pick(this.#queues)
    if (queue === undefined) return
    this.#client ??= this.#connect()
    if (!this.#isOpen) return
    if (this.#ledger.isDraining || this.#world.chance(0.4)) this.#get(queue)
    else this.#publish(queue)
  }

  #connect(): AmqpClient {
    return new AmqpClient(this.#host, {
      opened: () => {
        this.#client?.send(CHANNEL, { kind: 'channel.open' })
        this.#client?.send(CHANNEL, { kind: 'confirm.select', noWait: false })
      },
      received: (_channel, method, content) => this.#receive(method, content),
      closed: () => {
        this.#client = undefined
        this.#isOpen = false
        this.#isGetting = false
        this.#unconfirmed.clear()
        this.#published = 0
      },
    })
  }

  #publish(routingKey: QueueName): void {
    const id = this.#host.nextName('m')
    this.#published += 1
    this.#unconfirmed.set(this.#published, id)
    const method = { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false } as const
    this.#client?.send(CHANNEL, method, { properties: { deliveryMode: 2 }, body: Buffer.from(id) })
  }

  #get(queue: QueueName): void {
    if (this.#isGetting) return
    this.#isGetting = true
    this.#client?.send(CHANNEL, { kind: 'basic.get', queue, noAck: false })
  }

  #receive(method: Method, content: Content | undefined): void {
    if (method.kind === 'confirm.select-ok') this.#isOpen = true
    else if (method.kind === 'basic.get-empty') this.#isGetting = false
    else if (method.kind === 'basic.get-ok') {
      this.#isGetting = false
      this.#ledger.receive(this.#host, `${content?.body}`, method.redelivered)
      this.#client?.send(CHANNEL, { kind: 'basic.ack', deliveryTag: method.deliveryTag, multiple: false })
      const queue = this.#queues.find((name) => name === method.routingKey)
      if (this.#ledger.isDraining && queue !== undefined) this.#get(queue)
    } else if (method.kind === 'basic.ack' || method.kind === 'basic.nack') {
      for (const [tag, id] of this.#unconfirmed) {
        if (tag > method.deliveryTag || (tag < method.deliveryTag && !method.multiple)) continue
        this.#unconfirmed.delete(tag)
        this.#world.note(method.kind, id)
        if (method.kind === 'basic.ack') this.#ledger.confirm(id)
      }
    }
  }

  /** Deletes a user that has existed for a while, so that every node has it, and adds the next one. */
  #revoke(): void {
    const { service } = this.#host
    if (this.#ledger.isDraining || this.#queues.length === 0) return
    const old = [...service.current.users()].find(({ name }) => name !== 'guest')
    if (old !== undefined) {
      service.propose({ kind: 'deleteUser', name: old.name }, ({ ok }) => {
        if (ok) this.#ledger.userDeleted(old.name)
      })
    }
    const name = this.#host.nextName('u') as UserName
    service.propose({ kind: 'addUser', name, passwordHash: 'hash', tags: [] }, () => {})
  }
}
