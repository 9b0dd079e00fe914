/** Plays a script on three nodes with one limit on the length of runs, and records all that clients and operators see. */
import { type Method, plainToTable } from '@warren/codec'
import { BrokerCluster } from '../../../packages/amqp/test-support/broker-cluster.ts'
import {
  bindOf,
  closeText,
  consumeOf,
  publishFrames,
  type TestClient,
} from '../../../packages/amqp/test-support/test-client.ts'
import { MESSAGE_BYTES_MAX, type NodeName, PUBLISHER, type Queue, type RunScript, type Step } from './run-script.ts'

const EVERYTHING = { configure: '.*', write: '.*', read: '.*' }
const DEAD_LETTERS: Queue = { name: 'dead', type: 'classic', arguments: {}, consumersAt: 'a', prefetch: 0, noAck: true }

/** Each client has one channel, so that its delivery tags and sequence numbers depend on no other client. */
class Client {
  /** The delivery tags that have not been settled. */
  readonly unacked: number[] = []
  readonly connection: TestClient
  isChannelOpen = false
  isConsuming = false
  #owesCloseOk = false
  #answered = new Set<number>()

  constructor(connection: TestClient) {
    this.connection = connection
  }

  async openChannel(...methods: Method[]): Promise<void> {
    if (this.#owesCloseOk) this.connection.send(1, { kind: 'channel.close-ok' })
    this.#owesCloseOk = false
    this.connection.send(1, { kind: 'channel.open' }, ...methods)
    await this.connection.cluster.quiet()
    this.isChannelOpen = true
    this.#answered = new Set()
  }

  /** The frames since the last call. Confirms are listed for each message, because their grouping may differ. */
  take(): string[] {
    const seen: string[] = []
    const confirms: [number, string][] = []
    for (const received of this.connection.received.splice(0)) {
      const { method, properties, body } = received
      if (method.kind === 'basic.ack' || method.kind === 'basic.nack') {
        const { deliveryTag, multiple } = method
        if (this.#answered.has(deliveryTag)) throw new Error(`publish ${deliveryTag} was answered twice`)
        for (let seqNo = multiple ? 1 : deliveryTag; seqNo <= deliveryTag; seqNo += 1) {
          if (!this.#answered.has(seqNo)) confirms.push([seqNo, method.kind])
          this.#answered.add(seqNo)
        }
      } else if (method.kind === 'channel.close') {
        seen.push(closeText(received))
        this.isChannelOpen = false
        this.#owesCloseOk = true // The client may be in the middle of a frame.
      } else {
        if (method.kind === 'basic.deliver') this.unacked.push(method.deliveryTag)
        seen.push(`${textOf(method)} ${textOf(properties)} ${body}`)
      }
    }
    return [...seen, ...confirms.sort(([left], [right]) => left - right).map(([seqNo, kind]) => `${kind} ${seqNo}`)]
  }
}

function textOf(value: unknown): string {
  return JSON.stringify(value, (_key, each) => (typeof each === 'bigint' ? String(each) : each))
}

export class RunPlay {
  /** One line for each observation, which begins with its step and its observer. */
  readonly seen: string[] = []
  /** The longest run of each kind. Publishes are listed by the type of their burst's queue, and by their node. */
  readonly longest: Record<string, number> = {}
  readonly #cluster: BrokerCluster
  readonly #queues: readonly Queue[]
  readonly #runLengthMax: number | undefined
  readonly #clients = new Map<string, Client>()
  #refusals: Record<string, number> = {}
  #label = 'start'
  #burstKind = ''

  /** Without a `runLengthMax`, the nodes keep their default. */
  static async play(script: RunScript, runLengthMax?: number): Promise<RunPlay> {
    const cluster = await BrokerCluster.open(['a', 'b', 'c'], { messageBytesMax: MESSAGE_BYTES_MAX })
    const play = new RunPlay(cluster, [DEAD_LETTERS, ...script.queues], runLengthMax)
    await play.#declare()
    for (const [i, step] of script.steps.entries()) {
      play.#label = `${i} ${step.kind}`
      await play.#take(step)
      await play.#observe()
    }
    await play.#restartAndDrain()
    return play
  }

  constructor(cluster: BrokerCluster, queues: readonly Queue[], runLengthMax: number | undefined) {
    this.#cluster = cluster
    this.#queues = queues
    this.#runLengthMax = runLengthMax
    for (const { id } of cluster.nodes) this.#watch(id)
  }

  #watch(node: string): void {
    const { turn, broker } = this.#cluster.node(node)
    turn.scheduler.runLengthMax = this.#runLengthMax ?? turn.scheduler.runLengthMax
    turn.scheduler.onRun = (kind, length) => {
      const key = kind === 'publish' ? `publish ${this.#burstKind}` : kind
      this.longest[key] = Math.max(this.longest[key] ?? 0, length)
    }
    broker.refusals.watch(({ cause, outcome, queue, count = 1 }) => {
      const key = `${node} ${cause} ${outcome} ${queue?.name}`
      this.#refusals[key] = (this.#refusals[key] ?? 0) + count
    })
  }

  async #declare(): Promise<void> {
    const cluster = this.#cluster
    await cluster.addUser(PUBLISHER, EVERYTHING)
    const policy = { vhost: '/', name: 'ha', pattern: '^mirrored', applyTo: 'queues', priority: 0 }
    await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"automatic"}' })

    const client = await cluster.open('a')
    await client.channel()
    for (const { name, arguments: table } of this.#queues) {
      await client.declareQueue(1, name, { durable: true, arguments: plainToTable(table) })
      if (name !== DEAD_LETTERS.name) await client.call(1, bindOf(name, 'amq.fanout', ''))
    }
    await cluster.pass(1_000)
  }

  async #client(name: string, node: NodeName, user: string, ...opening: Method[]): Promise<Client> {
    const client = this.#clients.get(name) ?? new Client(await this.#cluster.open(node, { user, heartbeat: 0 }))
    this.#clients.set(name, client)
    if (!client.isChannelOpen) await client.openChannel(...opening)
    return client
  }

  async #take(step: Step): Promise<void> {
    if (step.kind === 'burst') return this.#burst(step)
    if (step.kind === 'pass') return this.#cluster.pass(step.ms)

    const queue = this.#queues.find(({ name }) => name === step.queue) as Queue
    for (const tag of ['first', 'second']) {
      const qos = { kind: 'basic.qos', prefetchSize: 0, prefetchCount: queue.prefetch, global: false } as const
      const client = await this.#client(`${queue.name} ${tag}`, queue.consumersAt, 'guest', qos)
      if (step.kind === 'settle') {
        if (!queue.noAck) settle(client, step)
      } else if (client.isConsuming !== (step.kind === 'consume')) {
        client.isConsuming = !client.isConsuming
        const cancel = { kind: 'basic.cancel', consumerTag: tag, noWait: false } as const
        client.connection.send(1, client.isConsuming ? consumeOf(queue.name, tag, { noAck: queue.noAck }) : cancel)
      }
      await this.#cluster.quiet()
    }
  }

  async #burst({ at, isConfirmed, publishes, cut, event }: Extract<Step, { kind: 'burst' }>): Promise<void> {
    const opening = isConfirmed ? [{ kind: 'confirm.select', noWait: false } as const] : []
    const { connection } = await this.#client(`publisher ${at} ${isConfirmed}`, at, PUBLISHER, ...opening)
    const frames = publishes.map((each) => publishFrames(1, each.routingKey, each.body, each))
    const bytes = Buffer.concat(frames)
    const middle =
      Buffer.concat(frames.slice(0, cut.messages)).length + Math.min(cut.bytes, frames[cut.messages].length)
    this.#burstKind = `${publishes[0].routingKey.split('.')[0]} at ${at}`

    connection.bytes(bytes.subarray(0, middle))
    await this.#observe(`before ${event}`)
    await this.#setEvent(event, true)
    const publishedBefore = this.#publishedAt(at)
    connection.bytes(bytes.subarray(middle))
    await this.#observe(`during ${event}`)
    if ((event === 'alarm' || event === 'revocation') && this.#publishedAt(at) !== publishedBefore)
      throw new Error(`PUBLISHRUN-1: in step ${this.#label}, messages were published during the ${event}`)
    await this.#setEvent(event, false)
  }

  #publishedAt(node: NodeName): number {
    const protocols = this.#cluster.node(node).broker.protocolSums()
    return protocols.reduce((sum, { sums }) => sum + sums.published, 0)
  }

  /** The stalls show whether a confirm waits for the sync and for the mirrors. */
  async #setEvent(event: Extract<Step, { kind: 'burst' }>['event'], isOn: boolean): Promise<void> {
    const cluster = this.#cluster
    const { disk, lanes } = cluster.node('a')
    if (event === 'alarm') for (const { broker } of cluster.nodes) broker.setAlarm('memory', isOn)
    if (event === 'stalledDisk') disk[isOn ? 'hold' : 'proceed']()
    if (event === 'stalledLanes') lanes[isOn ? 'hold' : 'release']('c')
    if (event === 'revocation') {
      const permissions = { ...EVERYTHING, write: isOn ? '^$' : '.*' }
      await cluster.commit({ kind: 'setPermissions', user: PUBLISHER, vhost: '/', ...permissions })
    }
  }

  async #observe(phase = 'done'): Promise<void> {
    await this.#cluster.quiet()
    const add = (observer: string, text: string) => this.seen.push(`${this.#label}, ${phase}, ${observer}: ${text}`)
    for (const [name, client] of this.#clients) for (const line of client.take()) add(name, line)

    const { directory, metadata } = this.#cluster.node('a')
    for (const { name } of this.#queues) {
      const { uid } = metadata.current.queue('/', name)
      add(name, textOf([directory.observe(uid).numbers(), directory.stored.bytesOf(uid)]))
    }
    for (const { id, broker, directory } of this.#cluster.nodes) {
      const stored = directory.stored.of({ kind: 'vhost', name: '/' })
      const protocols = broker.protocolSums().map(({ sums, messageBytes }) => [sums, messageBytes])
      add(`node ${id}`, textOf([broker.listExchangeCounts(), protocols, stored?.messages, stored?.bytes]))
    }
    add('refusals', textOf(Object.entries(this.#refusals).sort()))
    this.#refusals = {}
  }

  /** The classic queues are recovered from the log, and the others continue on their mirrors. */
  async #restartAndDrain(): Promise<void> {
    const cluster = this.#cluster
    this.#label = 'restart'
    for (const { connection } of this.#clients.values()) connection.vanish()
    this.#clients.clear()
    await cluster.pass(500)
    await cluster.restart('a', true)
    this.#watch('a')
    await cluster.pass(1_000)

    for (const { name } of this.#queues.toReversed()) {
      const client = await this.#client(name, 'a', 'guest')
      client.connection.send(1, consumeOf(name, 'last', { noAck: true }))
      await cluster.pass(500)
      for (const line of client.take()) this.seen.push(`restart, ${name}: ${line}`)
    }
  }
}

/** Settles the oldest `part` of the client's deliveries, with one write. */
function settle({ unacked, connection }: Client, { how, part }: Extract<Step, { kind: 'settle' }>): void {
  const tags = unacked.splice(0, Math.ceil(Math.min(1, 0.25 + part) * unacked.length))
  const last = tags.at(-1)
  if (last === undefined) return

  const ackOf = (deliveryTag: number, multiple = false): Method => ({ kind: 'basic.ack', deliveryTag, multiple })
  if (how === 'multiple') connection.send(1, ackOf(last, true))
  else if (how === 'each') connection.send(1, ...tags.map((tag) => ackOf(tag)))
  else if (how === 'everyOther') {
    connection.send(1, ...tags.filter((_, i) => i % 2 === 0).map((tag) => ackOf(tag)))
    unacked.unshift(...tags.filter((_, i) => i % 2 === 1))
  } else connection.send(1, { kind: 'basic.nack', deliveryTag: last, multiple: true, requeue: how === 'requeue' })
}
