// A conversation that follows from a seed: on two channels a client does whatever may be done with two queues, and looks
// after each step at what came of it. `npm run soak -- compare --random 100` holds both brokers against each other with
// them.
import type { Method } from '@warren/codec'
import { SeededRandom } from '@warren/kernel'
import type { Received } from '@warren/testkit/clients'
import type { Actor } from './actor.ts'
import {
  ack,
  CHANNEL_CLOSE,
  cancel,
  consume,
  declareQueue,
  deleteQueue,
  get,
  nack,
  passiveQueue,
  purgeQueue,
  qos,
  recover,
  reject,
} from './methods.ts'
import type { Case } from './script.ts'

const STEPS = 40
const CHANNELS = [1, 2] as const
const QUEUES = ['q1', 'q2'] as const
const TAGS = ['t1', 't2', 't3'] as const
/** What the first queue promises. */
const KINDS: readonly Readonly<Record<string, string | number>>[] = [
  {},
  {},
  { 'x-max-length': 2 },
  { 'x-max-length': 2, 'x-overflow': 'reject-publish' },
  { 'x-max-priority': 3 },
  { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q2' },
  { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q2', 'x-max-length': 2 },
]

interface ChannelState {
  unacked: number[]
  /** By their tags: whether what they get needs no acknowledgement. */
  readonly consumers: Map<string, boolean>
}

export function randomConversation(seed: number): Case {
  return {
    name: `seed ${seed}`,
    async run(script) {
      const a = await script.client()
      await a.open(2)
      await new Conversation(a, new SeededRandom(seed)).run()
    },
  }
}

class Conversation {
  readonly #a: Actor
  readonly #random: SeededRandom
  readonly #channels = new Map<number, ChannelState>(CHANNELS.map((number) => [number, newChannel()]))
  #bodies = 0
  #getsNoAck = false

  constructor(a: Actor, random: SeededRandom) {
    this.#a = a
    this.#random = random
  }

  async run(): Promise<void> {
    const kind = this.#pick(KINDS)
    await this.#a.calls(declareQueue('q1', {}, kind), declareQueue('q2'))
    for (let step = 0; step < STEPS && !this.#a.hasEnded; step += 1) {
      await this.#act(this.#pick(CHANNELS))
      await this.#look()
    }
  }

  async #act(channel: number): Promise<void> {
    const choice = this.#random.below(20)
    if (choice < 7) this.#publish(channel)
    else if (choice < 11) this.#settle(channel)
    else await this.#call(channel, choice < 13 ? this.#get() : choice < 16 ? this.#subscribe(channel) : this.#rare())
  }

  async #call(channel: number, method: Method): Promise<void> {
    const received = await this.#a.call(channel, method)
    if (received?.kind === 'method') this.#note(received)
  }

  /** One at a time: of several in one write a broker may see all before it delivers the first. */
  #publish(channel: number): void {
    this.#bodies += 1
    const priority = this.#random.below(5)
    const body = String(this.#bodies)
    this.#a.publish(channel, { routingKey: this.#pick(QUEUES), body, properties: { priority } })
  }

  #get(): Method {
    this.#getsNoAck = this.#isChosen(2)
    return get(this.#pick(QUEUES), this.#getsNoAck)
  }

  #settle(channel: number): void {
    const { unacked } = this.#state(channel)
    if (unacked.length === 0) return
    const tag = this.#pick(unacked)
    const multiple = this.#isChosen(3)
    const requeue = this.#isChosen(2)
    const left = unacked.filter((each) => (multiple ? each > tag : each !== tag))
    this.#state(channel).unacked = left
    const how = this.#random.below(3)
    if (how === 0) this.#a.send(channel, ack(tag, multiple))
    else if (how === 1 || multiple) this.#a.send(channel, nack(tag, { multiple, requeue }))
    else this.#a.send(channel, reject(tag, requeue))
  }

  #subscribe(channel: number): Method {
    const { consumers } = this.#state(channel)
    const tag = this.#pick(TAGS)
    if (consumers.delete(tag)) return cancel(tag)
    const noAck = this.#isChosen(3)
    consumers.set(tag, noAck)
    const priority = this.#isChosen(4) ? { 'x-priority': 1 } : {}
    return consume(this.#pick(QUEUES), tag, { noAck }, priority)
  }

  #rare(): Method {
    const queue = this.#pick(QUEUES)
    switch (this.#random.below(9)) {
      case 0:
        return recover()
      case 1:
        return purgeQueue(queue)
      case 2:
        return CHANNEL_CLOSE
      case 3:
        return deleteQueue(queue, { ifEmpty: this.#isChosen(2), ifUnused: true })
      case 4:
        return declareQueue('q2')
      case 5:
      case 6:
        return qos(this.#random.below(4))
      default:
        return passiveQueue(queue)
    }
  }

  /** Takes what has come, and opens again what was closed. */
  async #look(): Promise<void> {
    for (const received of await this.#a.effects()) if (received.kind === 'method') this.#note(received)
    for (const [number, state] of this.#channels) {
      if (this.#a.hasEnded || this.#a.isOpen(number)) continue
      await this.#a.open(number)
      state.unacked = []
      state.consumers.clear()
    }
  }

  #note({ channel, method }: Received & { kind: 'method' }): void {
    const state = this.#state(channel)
    if (method.kind === 'basic.cancel') state.consumers.delete(method.consumerTag)
    if (method.kind === 'basic.recover-ok') state.unacked = []
    const isGot = method.kind === 'basic.get-ok' && !this.#getsNoAck
    const isDelivered = method.kind === 'basic.deliver' && state.consumers.get(method.consumerTag) === false
    if (isGot || isDelivered) state.unacked.push(method.deliveryTag)
  }

  #state(channel: number): ChannelState {
    const state = this.#channels.get(channel)
    if (state === undefined) throw new Error(`no channel ${channel}`)
    return state
  }

  #isChosen(oneIn: number): boolean {
    return this.#random.below(oneIn) === 0
  }

  #pick<Value>(from: readonly Value[]): Value {
    return from[this.#random.below(from.length)] as Value // Below its length; nobody picks from nothing.
  }
}

function newChannel(): ChannelState {
  return { unacked: [], consumers: new Map() }
}
