/** The random actions of clients and operators. A node's clients start when it serves and end with its application. */

import { handleOf, type LocalQueue } from '@warren/broker'
import { EMPTY_TABLE, type FieldTable, longstr, plainToTable } from '@warren/codec'
import type { ExchangeName, NodeId, PolicyName, QueueName, QueueUid, RoutingKey, VhostName } from '@warren/kernel'
import { type Command, type QueueRecord, retainedFrom } from '@warren/model'
import type { ClusterFaults } from '../cluster/cluster-faults.ts'
import type { ClusterMetadata } from '../cluster/cluster-metadata.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { type ClientDependencies, getOne, purge, SimConsumer, SimPublisher } from './clients.ts'
import { DEAD_LETTER_EXCHANGE, type RandomRules } from './random-rules.ts'

const VHOST = '/' as VhostName
const PUBLISH_MS_MAX = 60
const CLIENT_MS_MAX = 400
const OPERATOR_MS_MAX = 2_500
const CHANGE_MS_MAX = 600
/** Long enough for a queue to fall asleep, and for a failover or a restart while it is dormant. */
const IDLE_MS_MAX = 2_500
const DISTURB_MS_MAX = 400
const LARGE_BYTES = 3_000
/** This is larger than a record on a lane and than a segment. */
const HUGE_BYTES = 70_000

/** Deduplication ids are kept until the end of the run. */
const ONCE = plainToTable({ 'x-message-deduplication': true, 'x-cache-size': 1_000_000 })

/** The clients of one start of a node's application. */
interface Clients {
  readonly publishers: SimPublisher[]
  readonly consumers: SimConsumer[]
}

export class MirrorWorkload {
  readonly #world: World
  readonly #metadata: ClusterMetadata
  readonly #dependencies: ClientDependencies
  readonly #nodes: () => readonly SimNode[]
  readonly #rules: RandomRules
  readonly #clients = new Map<SimNode, Clients>()
  /** The queues that have a single consumer. */
  readonly #alone = new Set<string>()
  /** The queue that no client uses at present, so that it falls asleep with its replicas. */
  #idleQueue: string | undefined = undefined
  #named = 0
  #isOver = false
  /** Operators change queues in place. */
  isChanging = false
  /** Lowers the publish rate, so that the healed cluster can become idle. */
  haveFaultsEnded = false
  /** Durable queues are of type quorum, whatever their policies say. */
  isQuorum = false
  published = 0

  constructor(
    metadata: ClusterMetadata,
    dependencies: ClientDependencies,
    rules: RandomRules,
    nodes: () => readonly SimNode[],
  ) {
    this.#rules = rules
    this.#world = dependencies.world
    this.#metadata = metadata
    this.#dependencies = dependencies
    this.#nodes = nodes
  }

  /** The number of unanswered publishes of live clients. */
  get awaitedCount(): number {
    let count = 0
    for (const { publishers } of this.#clients.values()) {
      for (const publisher of publishers) count += publisher.awaitedCount
    }
    return count
  }

  declare(name: string, options: { readonly durable: boolean; readonly isAlone: boolean }): void {
    const { durable, isAlone } = options
    if (isAlone) this.#alone.add(name)
    const leader = this.#world.pick(this.#nodes())?.id ?? ('a' as NodeId)
    this.#metadata.declareQueue({
      vhost: VHOST,
      name: name as QueueName,
      durable,
      arguments: this.#typed(this.#rules.arguments(name), durable),
      leader,
    })
  }

  /** Declares an expired queue again. */
  declareAgain(name: string, durable: boolean): void {
    if (!this.haveFaultsEnded) this.declare(name, { durable, isAlone: this.#alone.has(name) })
  }

  /** Binds these queues to the dead-letter exchange. */
  bindDeadLetterQueues(queues: readonly string[]): void {
    const exchange = { vhost: VHOST, name: DEAD_LETTER_EXCHANGE as ExchangeName, type: 'fanout', durable: true }
    const options = { autoDelete: false, internal: false, arguments: EMPTY_TABLE }
    this.#metadata.propose({ kind: 'declareExchange', ...exchange, ...options })
    for (const name of queues) {
      this.#metadata.propose({
        kind: 'bind',
        vhost: VHOST,
        source: exchange.name,
        routingKey: '' as RoutingKey,
        arguments: EMPTY_TABLE,
        destination: { kind: 'queue', name: name as QueueName },
      })
    }
  }

  begin(faults: Pick<ClusterFaults, 'crash'>): void {
    this.#operatorLater()
    if (this.#world.chance(0.3)) return
    this.#idleLater()
    this.#disturbLater(faults)
  }

  /** Starts the clients of a node. */
  serve(node: SimNode): void {
    const { application } = node
    if (application === undefined) return
    const clients: Clients = { publishers: [], consumers: [] }
    this.#clients.set(node, clients)
    for (let count = 1 + this.#world.random.below(2); count > 0; count -= 1) {
      clients.publishers.push(new SimPublisher(`${node.id}${this.#nextName()}`, application, this.#dependencies))
    }
    const act = (run: () => void, everyMsMax: number): void => {
      node.process.after(this.#world.between(0, everyMsMax), () => {
        if (node.application !== application || this.#isOver) return
        if (application.takesRequests) run()
        act(run, everyMsMax)
      })
    }
    for (const publisher of clients.publishers) act(() => this.#publish(node, publisher), PUBLISH_MS_MAX)
    act(() => this.#consume(node, clients), CLIENT_MS_MAX)
  }

  ended(node: SimNode): void {
    this.#clients.delete(node)
  }

  /** Stops publishing, and requeues the unacked messages. */
  end(): void {
    this.#isOver = true
    for (const { consumers } of this.#clients.values()) for (const consumer of consumers.splice(0)) consumer.leave()
  }

  /** Publishes from each node to each queue. The returned function counts the unanswered publishes. */
  probe(): () => number {
    const publishers: SimPublisher[] = []
    for (const node of this.#nodes()) {
      const { application, metadata } = node
      if (application === undefined || metadata === undefined) continue
      for (const record of metadata.queues()) {
        if (!this.#takesPublishes(record)) continue
        const publisher = new SimPublisher(`${node.id}${this.#nextName()}`, application, this.#dependencies)
        publisher.publish([record], { isPersistent: this.#world.chance(0.7), bytes: 40 })
        publishers.push(publisher)
      }
    }
    return () => publishers.reduce((count, { awaitedCount }) => count + awaitedCount, 0)
  }

  /** A queue of dropped messages does not deduplicate, so it gets no publish that may be repeated. */
  #takesPublishes({ name }: QueueRecord): boolean {
    return this.#dependencies.sent === undefined || retainedFrom(name) === undefined
  }

  #publish(node: SimNode, publisher: SimPublisher): void {
    const records = this.#queuesOf(node).filter((record) => this.#takesPublishes(record))
    const count = this.#world.chance(0.85) ? 1 : 2
    const targets: QueueRecord[] = []
    for (let i = 0; i < count; i += 1) {
      const record = this.#world.pick(records)
      if (record !== undefined && !targets.includes(record)) targets.push(record)
    }
    if (targets.length === 0 || (this.haveFaultsEnded && this.#world.chance(0.8))) return
    for (let burst = this.#world.chance(0.2) ? 8 : 1; burst > 0; burst -= 1) {
      const large = this.#world.chance(0.06) ? HUGE_BYTES : LARGE_BYTES
      const bytes = this.#world.chance(0.03) ? large : 30 + this.#world.random.below(100)
      const isPersistent = this.#world.chance(0.6) || this.#dependencies.sent !== undefined
      const wishes = { isPersistent, bytes, ...this.#rules.properties() }
      if (publisher.publish(targets, wishes)) this.published += 1
    }
    if (this.#dependencies.sent !== undefined && this.#world.chance(0.6)) publisher.repeat()
  }

  #consume(node: SimNode, clients: Clients): void {
    const { application } = node
    const record = this.#world.pick(this.#queuesOf(node))
    if (record === undefined || application === undefined) return
    const isAlone = this.#alone.has(record.name)
    const choice = this.#world.random.below(100)
    if (choice < 30 && clients.consumers.length < 4) {
      const wishes = { noAck: this.#world.chance(0.15), prefetch: this.#world.pick([0, 1, 3, 20]) ?? 0, isAlone }
      const name = `consumer ${node.id}${this.#nextName()}`
      const consumer = new SimConsumer({ name, record, node, application, wishes }, this.#dependencies)
      clients.consumers.push(consumer)
      consumer.subscribe()
    } else if (choice < 45) {
      // A single consumer leaves only with its node, because its in-flight messages would come back out of order.
      const at = clients.consumers.findIndex((consumer) => !this.#alone.has(consumer.record.name))
      if (at >= 0) clients.consumers.splice(at, 1)[0]?.leave()
    } else if (choice < 90) {
      if (!isAlone) getOne({ node, application, record, noAck: this.#world.chance(0.3) }, this.#dependencies)
    } else if (choice < 93) {
      // A purged id may be enqueued again, which the checks could not distinguish from a failure to deduplicate.
      if (this.#dependencies.sent === undefined) purge(application, record, this.#dependencies)
    } else if (choice < 97) {
      this.#endRetryDelays(application, record)
    } else if (this.#dependencies.sent === undefined) {
      this.#purgeCounted()
    }
  }

  /** An operator counts the messages of the longest queue, and purges them later at whichever node leads it then. */
  #purgeCounted(): void {
    const open = [...this.#metadata.committed.queues()].flatMap(({ uid }) => this.#openAtLeader(uid) ?? [])
    const [queue] = open.sort((one, other) => other.readyCount - one.readyCount)
    if (queue === undefined) return
    const range = queue.operator.waitingRange()
    const {
      uid,
      lastIndex,
      record: { name },
    } = queue
    this.#world.schedule(this.#world.between(0, CHANGE_MS_MAX), () => {
      const leader = this.#openAtLeader(uid)
      if (leader === undefined || this.#isOver) return
      this.#world.note('purge counted', name, lastIndex)
      const ledger = this.#dependencies.ledger.queue(uid)
      ledger.countedIndex = Math.max(ledger.countedIndex, lastIndex)
      leader.operator.purgeRange(range, () => {})
    })
  }

  /** Wakes no queue, so that idle queues still fall asleep. */
  #openAtLeader(uid: QueueUid): LocalQueue | undefined {
    const leaderId = this.#metadata.committed.queueByUid(uid)?.leader
    const directory = this.#nodes().find(({ id }) => id === leaderId)?.application?.directory
    const queue = directory?.dormant.find(uid) === undefined ? directory?.localQueue(uid) : undefined
    return queue?.isClosed === false ? queue : undefined
  }

  /** An operator ends the retry delays at the queue's leader. */
  #endRetryDelays({ directory }: SimBroker, { uid, name }: QueueRecord): void {
    const queue = directory.localQueue(uid)
    if (queue === undefined || queue.isClosed) return
    this.#world.note('end pauses', name)
    this.#dependencies.retryDelays.ended(handleOf(queue))
    queue.operator.endRetryDelays()
  }

  /** From time to time, the clients leave a random queue, or return to all queues. */
  #idleLater(): void {
    this.#world.schedule(this.#world.between(0, IDLE_MS_MAX), () => {
      const record = this.#world.pick([...this.#metadata.committed.queues()])
      const hasClients = this.#isOver || this.haveFaultsEnded || this.#world.chance(0.3)
      this.#idleQueue = hasClients ? undefined : record?.name
      if (this.#isOver || this.haveFaultsEnded) return

      for (const { consumers } of this.#clients.values()) {
        const leaving = consumers.filter(({ record: { name } }) => name === this.#idleQueue && !this.#alone.has(name))
        for (const consumer of leaving) consumers.splice(consumers.indexOf(consumer), 1)[0]?.leave()
      }
      this.#idleLater()
    })
  }

  /** Random faults rarely meet a dormant queue, so these aim at one: during its dormancy, or while it wakes. */
  #disturbLater(faults: Pick<ClusterFaults, 'crash'>): void {
    const world = this.#world
    world.schedule(world.between(0, DISTURB_MS_MAX), () => {
      if (this.#isOver || this.haveFaultsEnded) return
      this.#disturbLater(faults)

      const dormant = this.#nodes().flatMap(({ application }) => [...(application?.directory.dormant.all() ?? [])])
      const record = world.pick(dormant.filter(({ record }) => record.syncSet.length > 1))?.record
      if (record === undefined) return
      const nodeOf = (id: NodeId | undefined) => this.#nodes().filter((node) => node.id === id)

      const client = world.chance(0.4) ? world.pick(this.#nodes()) : undefined
      const publisher = client?.application?.takesRequests ? this.#clients.get(client)?.publishers[0] : undefined
      const known = client?.metadata?.queueByUid(record.uid)
      const isTarget = known !== undefined && this.#takesPublishes(known)
      if (isTarget && publisher?.publish([known], { isPersistent: true, bytes: 40 })) this.published += 1

      const to = world.pick(record.mirrors) as NodeId // The sync set has a mirror.
      world.schedule(world.between(0, 4), () => {
        if (world.chance(0.6)) this.#metadata.propose({ kind: 'transferLeader', uid: record.uid, to })
        else faults.crash(nodeOf(world.chance(0.7) ? record.leader : to))
      })
    })
  }

  #operatorLater(): void {
    this.#world.schedule(this.#world.between(0, this.isChanging ? CHANGE_MS_MAX : OPERATOR_MS_MAX), () => {
      if (this.#isOver) return
      this.#operate()
      this.#operatorLater()
    })
  }

  #operate(): void {
    const record = this.#world.pick([...this.#metadata.committed.queues()])
    if (record === undefined) return
    if (this.isChanging && this.#world.chance(0.4)) {
      this.#changeInPlace(record)
      return
    }
    const choice = this.#world.random.below(100)
    if (choice < 6) this.#sync(record)
    else if (choice < 10) this.#deleteAndDeclare(record)
    else if (choice < 25 && record.settings.type === 'quorum') this.#changeGroup(record)
    else if (choice < 25) this.#dropAndAdd(record)
    else if (choice < 33) this.#drainOrRevive()
    else if (choice < 37) this.#approachAlarm()
    else if (this.#world.chance(0.5)) {
      const to = this.#world.pick(record.syncSet)
      if (to !== undefined) this.#metadata.propose({ kind: 'transferLeader', uid: record.uid, to })
    } else if (this.#world.chance(0.85)) {
      this.setPolicy(record.name)
    } else {
      this.#metadata.propose({ kind: 'clearPolicy', vhost: VHOST, name: record.name as string as PolicyName })
    }
  }

  /** Changes a queue's ordering, settings and type under load. */
  #changeInPlace({ uid, name, durable }: QueueRecord): void {
    this.isQuorum = this.#world.chance(0.4)
    const declared = this.#typed(this.#rules.arguments(name), durable).filter((each) => each.name !== 'x-expires')
    this.#metadata.propose({ kind: 'changeQueue', uid, name, arguments: declared, forgets: this.#world.chance(0.2) })
  }

  /** Removes and adds mirrors before all nodes have applied either change. */
  #dropAndAdd({ name }: QueueRecord): void {
    this.#metadata.propose({ kind: 'clearPolicy', vhost: VHOST, name: name as string as PolicyName })
    this.#world.schedule(this.#world.between(0, 6), () => this.setPolicy(name))
  }

  /** Removes a replica of a quorum queue, adds one, or does both before all nodes have applied either change. */
  #changeGroup({ uid, leader, mirrors }: QueueRecord): void {
    const isReplaced = this.#world.chance(0.4)
    const removed = this.#world.pick([leader, ...mirrors]) as NodeId // There is a leader.
    const added = this.#world.pick(this.#nodes())?.id
    if (isReplaced || this.#world.chance(0.5)) this.#metadata.propose({ kind: 'removeReplica', uid, node: removed })
    if (!isReplaced && this.#world.chance(0.3)) return
    this.#world.schedule(this.#world.between(0, 6), () => {
      if (added !== undefined) this.#metadata.propose({ kind: 'addReplica', uid, node: added })
    })
  }

  /** A drained node keeps its clients. It transfers its leaderships and forwards their traffic. */
  #drainOrRevive(): void {
    const node = this.#world.pick(this.#nodes())
    const member = node === undefined ? undefined : this.#metadata.committed.member(node.id)
    if (member === undefined) return
    const { id, incarnation, isDraining } = member
    this.#metadata.propose({ kind: 'setDraining', node: id, incarnation, isDraining: !isDraining })
  }

  /** The automatic copies to a node pause for a while (AUTOCOPY-2). */
  #approachAlarm(): void {
    const node = this.#world.pick(this.#nodes())
    if (node === undefined) return
    this.#world.note('near alarm', node.id)
    node.nearAlarms = ['disk']
    this.#world.schedule(this.#world.between(0, IDLE_MS_MAX), () => {
      node.nearAlarms = []
    })
  }

  #sync({ leader, uid }: QueueRecord): void {
    const node = this.#nodes().find(({ id }) => id === leader)
    const mirrors = node?.isHealthy === true ? node.application?.directory.localQueue(uid)?.mirrors : undefined
    if (this.#world.chance(0.5)) mirrors?.sync()
    else mirrors?.cancelSync()
  }

  #deleteAndDeclare({ name, durable }: QueueRecord): void {
    this.#metadata.propose({ kind: 'deleteQueue', vhost: VHOST, name, force: this.#world.chance(0.5) })
    this.declare(name, { durable, isAlone: this.#alone.has(name) })
  }

  setPolicy(queue: string): void {
    const definition: Record<string, unknown> = this.#mirroring()
    if (this.#world.chance(0.15)) definition['min-in-sync'] = 2
    this.#define(queue, definition)
  }

  /** Restricts the queue to that node. */
  moveTo(queue: string, node: NodeId): void {
    this.#define(queue, { 'ha-mode': 'nodes', 'ha-params': [`rabbit@${node}`], 'ha-sync-mode': 'automatic' })
  }

  /** Removes the limits that hold messages back. */
  relax(): void {
    this.#rules.isOver = true
    for (const { name } of this.#metadata.committed.queues()) this.#define(name, { 'ha-mode': 'all' })
  }

  #define(queue: string, mirroring: object): void {
    const definition = { ...this.#rules.policy(queue), ...mirroring }
    const command: Command = {
      kind: 'setPolicy',
      vhost: VHOST,
      name: queue as PolicyName,
      pattern: `^${queue}$`,
      applyTo: 'queues',
      definition: JSON.stringify(definition),
      priority: 0,
    }
    this.#metadata.propose(command)
  }

  #mirroring(): Record<string, unknown> {
    const nodes = this.#nodes()
    const sync = { 'ha-sync-mode': this.#world.pick(['automatic', 'automatic', 'automatic', undefined, 'manual']) }
    const choice = this.#world.random.below(10)
    if (choice < 4) return { 'ha-mode': 'all', ...sync }
    if (choice < 8) return { 'ha-mode': 'exactly', 'ha-params': 1 + this.#world.random.below(nodes.length), ...sync }
    const names = nodes.filter(() => this.#world.chance(0.6)).map(({ id }) => `rabbit@${id}`)
    return names.length === 0 ? { 'ha-mode': 'all', ...sync } : { 'ha-mode': 'nodes', 'ha-params': names, ...sync }
  }

  #typed(drawn: FieldTable, isDurable: boolean): FieldTable {
    const rules = this.#dependencies.sent === undefined ? drawn : [...drawn, ...ONCE]
    if (!this.isQuorum || !isDurable) return rules
    return [
      ...rules.filter(({ name }) => name !== 'x-max-priority'),
      { name: 'x-queue-type', value: longstr('quorum') },
    ]
  }

  #queuesOf(node: SimNode): readonly QueueRecord[] {
    return [...(node.metadata?.queues() ?? [])].filter(({ name }) => name !== this.#idleQueue)
  }

  #nextName(): number {
    this.#named += 1
    return this.#named
  }
}
