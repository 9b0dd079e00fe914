import { fieldInteger, type Method, plainToTable, tableLookup } from '@warren/codec'
import { AmqpClient, type ClientListener, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { Member } from './group-checker.ts'
import { type StreamContext, SUPER_STREAM } from './stream-context.ts'
import { idIn } from './stream-history.ts'

const CHANNEL = 1

/** An AMQP 0-9-1 connection that consumes the super stream in a group, and settles deliveries late and out of order. */
export class GroupMember implements ClientListener, Member {
  readonly name: string
  readonly isOnRunningNode: () => boolean
  isClosed = false
  readonly host: SimBroker
  readonly #context: StreamContext
  readonly #client: AmqpClient
  readonly #holdMsMax: number

  constructor({ name, isOnRunningNode }: Omit<Member, 'host'>, host: SimBroker, context: StreamContext) {
    this.name = name
    this.isOnRunningNode = isOnRunningNode
    this.host = host
    this.#context = context
    this.#holdMsMax = context.world.pick([5, 40, 400]) ?? 0
    this.#client = new AmqpClient(host, this)
  }

  /** Drops the socket, at once or some time after cancelling. */
  leave(): void {
    const { world } = this.#context
    const delayMs = world.chance(0.5) ? 0 : world.between(1, 300)
    world.note('leave', this.name, delayMs)
    if (delayMs > 0) this.#client.send(CHANNEL, { kind: 'basic.cancel', consumerTag: this.name, noWait: false })
    this.host.timers.after(delayMs, () => this.#client.destroy())
  }

  opened(): void {
    const { world, isDraining } = this.#context
    const prefetchCount = isDraining ? 50 : (world.pick([1, 3, 20]) ?? 0)
    world.note('join', this.name, prefetchCount)
    this.#client.send(CHANNEL, { kind: 'channel.open' })
    this.#client.send(CHANNEL, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
    this.#client.send(CHANNEL, {
      kind: 'basic.consume',
      queue: SUPER_STREAM,
      consumerTag: this.name,
      noLocal: false,
      noAck: false,
      exclusive: false,
      noWait: false,
      arguments: plainToTable({ 'x-stream-group': 'billing', 'x-stream-offset': 'first' }),
    })
  }

  received(_channel: number, method: Method, content: Content | undefined): void {
    const { world, ledger, group } = this.#context
    if (method.kind !== 'basic.deliver' || content === undefined || this.isClosed) return
    const id = idIn(content.body.toString('latin1'))
    const header = tableLookup(content.properties.headers ?? [], 'x-stream-offset')
    const offset = Number(header === undefined ? undefined : fieldInteger(header))
    const { history } =
      ledger.find(id).stored ?? world.fail(`SIM-STREAM-1: ${this.name} got ${id}, which is not committed`)
    world.note('deliver', this.name, history.name, offset, id)
    group.delivered(this, history, offset, id)
    this.host.timers.after(world.between(0, this.#context.isDraining ? 2 : this.#holdMsMax), () => {
      if (this.isClosed) return
      const { deliveryTag } = method
      const outcome = this.#context.isDraining || world.chance(0.9) ? 'ack' : 'requeue'
      world.note(outcome, this.name, history.name, offset)
      group.settled(this, history, offset, outcome)
      if (outcome === 'ack') this.#client.send(CHANNEL, { kind: 'basic.ack', deliveryTag, multiple: false })
      else this.#client.send(CHANNEL, { kind: 'basic.reject', deliveryTag, requeue: true })
    })
  }

  queueLost(): void {
    this.#client.destroy()
  }

  closed(reason: string): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#context.world.note('closed', this.name, reason)
    this.#context.group.left(this)
  }
}
