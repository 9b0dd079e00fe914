/** Plays a load of one shape, and checks that every message reaches every target (SIM-SHAPE-1 to SIM-SHAPE-3). */
import { EMPTY_TABLE, type PlainTable, plainToTable } from '@warren/codec'
import { type ExchangeName, type PolicyName, present, type QueueName, type RoutingKey } from '@warren/kernel'
import type { Command } from '@warren/model'
import { pauseDisk } from '../../cluster/degraded/degraded-part.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { RECOVERY_MS_MAX, type WaitVhost } from '../waits/wait-vhost.ts'
import { LeaderMover } from './leader-mover.ts'
import type { LeaderMoves, LoadShape, Placement, TargetKind } from './load-shape.ts'
import { MqttClient } from './mqtt-client.ts'
import { amqpWithConfirms, connectPublisher, type Publisher } from './publishers.ts'

const TOPIC = 'load'
/** The queue that a client declares while its node's disk pauses. */
const NEW_QUEUE = 'declared-in-pause'
const QUEUE_ARGUMENTS: Partial<Record<TargetKind, PlainTable>> = {
  quorum: { 'x-queue-type': 'quorum' },
  stream: { 'x-queue-type': 'stream' },
}

interface Target {
  readonly kind: TargetKind
  readonly name: string
  /** The labels of the messages that were published to it. */
  readonly owed: Set<string>
  readonly received: Set<string>
}

interface Sender {
  readonly name: string
  readonly node: SimNode
  readonly publisher: Publisher
  readonly targets: readonly Target[]
  state: 'publishing' | 'published' | 'closing'
}

const isMqtt = ({ kind }: Target): boolean => kind === 'session' || kind === 'subscriber'

export class LoadProbe {
  readonly #vhost: WaitVhost
  readonly #shape: LoadShape
  readonly #home: SimNode
  readonly #remote: SimNode
  readonly #targets: readonly Target[]
  readonly #consumers: { readonly isReady: boolean; close(): void }[] = []
  #isOver = false

  constructor(vhost: WaitVhost, shape: LoadShape, home = vhost.pickNode()) {
    this.#vhost = vhost
    this.#shape = shape
    this.#home = home
    this.#remote = vhost.world.pick(vhost.nodes.filter((node) => node !== home)) ?? home
    this.#targets = shape.targets.map((kind, index) => ({
      kind,
      name: `${kind}-${index}`,
      owed: new Set(),
      received: new Set(),
    }))
  }

  async run(): Promise<void> {
    const { world, cluster } = this.#vhost
    const { pause, moves, consumesLater } = this.#shape
    world.note('shape', this.#shape, { home: this.#home.id, remote: this.#remote.id })
    cluster.choices.faultlessVhosts.add(this.#vhost.name)
    await this.#declareQueues()
    await this.#subscribeMqttClients()
    if (!consumesLater) this.#consumeQueues()
    const senders = this.#connectPublishers()
    await this.#expectAll(() => [
      ...senders.filter(({ publisher }) => !publisher.logIn()).map(({ name }) => `${name} cannot log in`),
      ...(this.#consumers.every(({ isReady }) => isReady) ? [] : ['a consumer cannot subscribe']),
    ])

    const pausedNode = pause?.node === 'remote' ? this.#remote : this.#home
    const resumesAtMs = world.nowMs + (pause?.ms ?? 0)
    if (pause !== undefined) pauseDisk(world, pausedNode.group, pause.ms)
    for (const sender of senders) this.#publishFrom(0, sender)
    if (pause !== undefined) senders.push(await this.#publishToNewQueue(pausedNode, pause.declaresAfterMs))
    if (moves === undefined) await this.#closeAll(senders)
    else await this.#moveUntilClosed(senders, moves)

    if (consumesLater) this.#consumeQueues()
    await this.#expectAll(() => this.#targets.flatMap(missingMessages))
    await cluster.pass(Math.max(0, resumesAtMs - world.nowMs))
    this.#isOver = true
    for (const consumer of this.#consumers) consumer.close()
  }

  #closeAll(senders: readonly Sender[]): Promise<void> {
    return this.#expectAll(() => senders.flatMap((sender) => this.#closeWhenConfirmed(sender)))
  }

  async #moveUntilClosed(senders: readonly Sender[], { gapMsMax, restart }: LeaderMoves): Promise<void> {
    const { world, cluster, nodes } = this.#vhost
    const loadMs = this.#shape.gapMs * this.#shape.messagesPerPublisher
    const mover = new LeaderMover(this.#vhost, gapMsMax, 3 * loadMs)
    if (restart === 'during') world.schedule(world.between(0, loadMs), () => mover.restart(this.#home))
    await cluster.pass(loadMs)

    if (restart === 'after') {
      const { node } = present(world.pick(senders))
      await this.#closeAll(senders.filter((sender) => sender.node === node))
      mover.restart(node)
    }
    await mover.finish(nodes)
    await this.#closeAll(senders)
  }

  async #declareQueues(): Promise<void> {
    const vhost = this.#vhost
    const queues = this.#targets.filter((target) => !isMqtt(target))
    // Each move takes the former leader out of the sync set for a moment.
    const minimum = this.#shape.moves !== undefined && vhost.world.chance(0.5) ? { 'min-in-sync': 2 } : {}
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 3, 'ha-sync-mode': 'automatic', ...minimum })
    const policy = { name: 'mirrors' as PolicyName, pattern: '^mirrored', applyTo: 'queues', priority: 0, definition }
    if (queues.some(({ kind }) => kind === 'mirrored'))
      await vhost.cluster.commit([{ kind: 'setPolicy', vhost: vhost.name, ...policy }])

    await vhost.cluster.commit(
      queues.map(({ kind, name }) => ({
        ...vhost.declaration(name, QUEUE_ARGUMENTS[kind]),
        leader: this.#place(this.#shape.placements.leaders).id,
      })),
    )
    const source = { source: 'amq.topic' as ExchangeName, routingKey: TOPIC as RoutingKey, arguments: EMPTY_TABLE }
    const bind = ({ name }: Target): Command => ({
      kind: 'bind',
      vhost: vhost.name,
      ...source,
      destination: { kind: 'queue', name: name as QueueName },
    })
    await vhost.cluster.commit(queues.map(bind))
  }

  /** A session's queue is led by the node of its client, so the clients take the placement of the leaders. */
  async #subscribeMqttClients(): Promise<void> {
    const clients = this.#targets.filter(isMqtt).map(
      (target) =>
        new MqttClient(this.#vhost, this.#place(this.#shape.placements.leaders), {
          clientId: target.name,
          isClean: target.kind === 'subscriber',
          delivered: (body, acknowledge) => this.#receive(target, body, acknowledge),
        }),
    )
    await this.#expectAll(() => (clients.every(({ isReady }) => isReady) ? [] : ['an MQTT client gets no CONNACK']))
    for (const client of clients) client.subscribe(TOPIC)
    this.#consumers.push(...clients)
  }

  /** The queues and streams that are consumed on one node share a connection. */
  #consumeQueues(): void {
    const { prefetch, consumerDelayMs, placements } = this.#shape
    const queues = this.#targets.filter((target) => !isMqtt(target))
    for (const [node, targets] of Map.groupBy(queues, () => this.#place(placements.consumers))) {
      const client = this.#vhost.connect(node, {
        readDelayMs: consumerDelayMs,
        setUp: (own) => {
          own.setPrefetch(prefetch)
          for (const { kind, name } of targets)
            own.consume(name, { arguments: plainToTable(kind === 'stream' ? { 'x-stream-offset': 'first' } : {}) })
        },
        delivered: (body, acknowledge, queue) =>
          this.#receive(present(targets.find(({ name }) => name === queue)), body, acknowledge),
        closed: (reason) => {
          if (!this.#isOver) this.#fail(`SIM-SHAPE-1: a consumer was disconnected by ${node.id}: ${reason}`)
        },
      })
      this.#consumers.push(client)
    }
  }

  #receive(target: Target, body: string, acknowledge: () => void): void {
    const label = body.trimEnd()
    if (!target.owed.has(label) || body !== this.#bodyOf(label))
      this.#fail(
        `SIM-SHAPE-1: ${target.name} has received "${label.slice(0, 80)}", which no client has published to it`,
      )
    if (this.#shape.moves !== undefined) this.#checkOrder(target, label)
    target.received.add(label)
    this.#vhost.world.schedule(this.#shape.consumerDelayMs, () => this.#isOver || acknowledge())
  }

  /** No consumer has had a message during the moves, so none may be repeated. */
  #checkOrder({ name, received }: Target, label: string): void {
    const [publisher, number] = label.split(':')
    const previous = `${publisher}:${Number(number) - 1}`
    if (received.has(label)) this.#fail(`SIM-SHAPE-3: ${name} has stored "${label}" twice`)
    if (number !== '0' && !received.has(previous))
      this.#fail(`SIM-SHAPE-3: ${name} has "${label}" before "${previous}"`)
  }

  #connectPublishers(): Sender[] {
    const vhost = this.#vhost
    return this.#shape.publishers.map((kind, index) => {
      const stream = kind === 'stream' ? present(this.#targets.find((target) => target.kind === kind)) : undefined
      const name = `${kind}-publisher-${index}`
      const placed = this.#place(this.#shape.placements.publishers)
      const node = placed === this.#home && this.#shape.moves?.restart === 'during' ? this.#remote : placed
      const publisher = connectPublisher(kind, { vhost, node, name, topic: stream?.name ?? TOPIC })
      return { name, node, publisher, targets: stream === undefined ? this.#targets : [stream], state: 'publishing' }
    })
  }

  #publishFrom(number: number, sender: Sender): void {
    const { messagesPerPublisher, gapMs, closesAtOnce } = this.#shape
    const label = `${sender.name}:${number}`
    for (const { owed } of sender.targets) owed.add(label)
    sender.publisher.publish(this.#bodyOf(label))
    if (number + 1 < messagesPerPublisher) {
      this.#vhost.world.schedule(gapMs, () => this.#publishFrom(number + 1, sender))
      return
    }

    sender.state = closesAtOnce ? 'closing' : 'published'
    if (closesAtOnce) sender.publisher.close()
  }

  /** The other nodes commit the declaration, so it can succeed before the paused disk has stored it. */
  async #publishToNewQueue(node: SimNode, delayMs: number): Promise<Sender> {
    const vhost = this.#vhost
    await vhost.cluster.pass(delayMs)
    const name = `the publisher of ${NEW_QUEUE}`
    const publisher = amqpWithConfirms({ vhost, node, name, topic: NEW_QUEUE }, true)
    await this.#expectAll(() => (publisher.logIn() ? [] : [`${NEW_QUEUE} is not declared`]))
    publisher.publish(NEW_QUEUE)
    return { name, node, publisher, targets: [], state: 'published' }
  }

  /** Returns what the publisher still waits for. */
  #closeWhenConfirmed(sender: Sender): readonly string[] {
    const { name, publisher } = sender
    if (sender.state === 'published' && publisher.isConfirmed()) {
      sender.state = 'closing'
      publisher.close()
    }
    if (sender.state !== 'closing') return [`${name} lacks a confirm`]
    return publisher.isClosed() ? [] : [`the close of ${name} has no response`]
  }

  #bodyOf(label: string): string {
    return label.padEnd(this.#shape.bodyBytes)
  }

  #place(placement: Placement): SimNode {
    if (placement === 'spread') return this.#vhost.pickNode()
    return placement === 'home' ? this.#home : this.#remote
  }

  #expectAll(findProblems: () => readonly string[]): Promise<void> {
    return this.#vhost.cluster.eventually(RECOVERY_MS_MAX, () => findProblems().map((text) => `SIM-SHAPE-2: ${text}`))
  }

  #fail(problem: string): never {
    return this.#vhost.world.fail(problem)
  }
}

function missingMessages({ name, owed, received }: Target): readonly string[] {
  if (received.size === owed.size) return []
  return [
    `${name} lacks ${owed.size - received.size} of its ${owed.size} messages, such as "${owed.difference(received).values().next().value}"`,
  ]
}
