/**
 * Runs operator commands in random order: stop, start and kill one node or all; reset and rejoin, perhaps in another
 * role; add, forget and rename nodes; update the member list; force a start; set and clear policies; synchronise,
 * delete and declare queues. Members may be down, new or about to return at any time.
 */
import type { MetadataService } from '@warren/cluster'
import type { PolicyName, QueueName, VhostName } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import type { MetadataNode } from '../metadata/metadata-node.ts'
import type { World } from '../world/world.ts'
import type { GivenUpDisks } from './given-up.ts'

interface MemberOperatorsOptions {
  readonly nodes: readonly MetadataNode[]
  readonly givenUp: GivenUpDisks
  /** Adds a new node that asks to join. */
  readonly addJoining: () => void
}

const VHOST = '/' as VhostName
const NODES_MAX = 5
const QUEUES_MAX = 3
const LONG_MS = 600_000

type Habit =
  | ('stop' | 'kill' | 'start' | 'stopAll' | 'reset' | 'changeType' | 'add' | 'forget' | 'rename')
  | ('updateNodes' | 'policy' | 'synchronise' | 'delete' | 'declare')

const EVERYTHING: readonly Habit[] = [
  ...(['stop', 'stop', 'stop', 'kill', 'kill', 'kill', 'start', 'start', 'start', 'stopAll', 'stopAll'] as const),
  ...([
    'reset',
    'changeType',
    'changeType',
    'add',
    'forget',
    'forget',
    'rename',
    'updateNodes',
    'synchronise',
    'delete',
    'declare',
  ] as const),
  ...(['policy', 'policy', 'policy', 'policy'] as const),
]
/** Sequences of related commands are rare in a uniform choice, so some runs concentrate on them. */
const DEATHS: readonly Habit[] = [
  'kill',
  'kill',
  'forget',
  'forget',
  'policy',
  'policy',
  'policy',
  'start',
  'reset',
  'changeType',
  'add',
]
const FORCED: readonly Habit[] = ['stopAll', 'stopAll', 'kill', 'stop', 'start', 'policy', 'forget', 'synchronise']

export class MemberOperators {
  readonly counts = { stops: 0, kills: 0, forced: 0, resets: 0, changes: 0, forgotten: 0, policies: 0, deleted: 0 }
  /** The queues whose deletion was requested. */
  readonly deletions: QueueRecord[] = []
  /** Cancels the commands that are still planned. */
  isOver = false
  readonly #world: World
  readonly #options: MemberOperatorsOptions
  readonly #habits: readonly Habit[]
  /** The share of stopped nodes that stay down until the end. */
  readonly #longChance: number

  constructor(world: World, options: MemberOperatorsOptions) {
    this.#world = world
    this.#options = options
    this.#habits = world.pick([EVERYTHING, EVERYTHING, DEATHS, FORCED]) ?? EVERYTHING
    this.#longChance = this.#habits === DEATHS ? 0.8 : 0.3
  }

  act(): void {
    const node = this.#world.pick(this.#members())
    if (node === undefined) return
    const command = this.#world.pick(this.#habits) ?? 'start'
    if (command === 'stop') this.#stop(node)
    else if (command === 'kill') this.#kill(node)
    else if (command === 'start') this.#startOne()
    else if (command === 'stopAll') this.#stopAll()
    else if (command === 'reset') this.#reset(node)
    else if (command === 'changeType') this.#changeType(node)
    else if (command === 'add') this.#addOne()
    else if (command === 'forget') this.#forgetOne()
    else if (command === 'rename') this.#rename(node)
    else if (command === 'updateNodes') this.#updateNodes()
    else if (command === 'policy') this.#changePolicy()
    else if (command === 'synchronise') this.#synchronise()
    else if (command === 'delete') this.#deleteQueue()
    else this.declare(`q${this.#world.random.below(QUEUES_MAX)}` as QueueName)
  }

  /** `done` receives true if the queue was declared or already existed. */
  declare(name: QueueName, done: (isDone: boolean) => void = () => undefined): void {
    const node = this.#serving()
    if (node?.service === undefined) {
      done(false)
      return
    }
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, arguments: [], mirrors: [] }
    const command: Command = { kind: 'declareQueue', vhost: VHOST, name, ...flags, leader: node.id }
    this.#propose(node.service, command, done)
  }

  setPolicy(): void {
    const { service } = this.#serving() ?? {}
    if (service === undefined) return
    const names = this.#members().map(({ identity }) => identity.name)
    const listed = names.filter(() => this.#world.chance(0.5))
    const places = this.#world.pick([
      { 'ha-mode': 'all' },
      { 'ha-mode': 'all' },
      { 'ha-mode': 'exactly', 'ha-params': 2 },
      { 'ha-mode': 'nodes', 'ha-params': listed.length === 0 ? names : listed },
    ])
    const sync = { 'ha-sync-mode': this.#world.chance(0.7) ? 'automatic' : 'manual' }
    const policy = { name: 'ha' as PolicyName, vhost: VHOST, pattern: '', applyTo: 'queues', priority: 0 } as const
    this.#propose(service, { kind: 'setPolicy', ...policy, definition: JSON.stringify({ ...places, ...sync }) })
  }

  #stop(node: MetadataNode): void {
    this.counts.stops += 1
    const downMs = this.#downMs()
    if (this.#world.chance(0.5)) node.stopGracefully(downMs)
    else node.stopApp(() => this.#world.schedule(downMs, () => node.restart()))
  }

  #kill(node: MetadataNode): void {
    if (!node.process.isAlive) return
    this.counts.kills += 1
    node.crash()
    this.#world.schedule(this.#downMs(), () => node.restart())
    // This happens before the other nodes detect the failure.
    if (this.#world.chance(0.3)) this.#world.schedule(this.#world.between(150, 600), () => this.#changePolicy())
  }

  #startOne(): void {
    this.#world.pick(this.#members().filter(({ isUp }) => !isUp))?.restart()
  }

  /** Stops all nodes and restarts them in random order, or force-starts one before the others. */
  #stopAll(): void {
    const world = this.#world
    const isKilled = world.chance(0.5)
    for (const node of this.#members()) {
      if (isKilled) node.crash()
      else world.schedule(world.between(0, 600), () => this.isOver || node.stopGracefully(LONG_MS))
    }
    world.schedule(1_500, () => this.#startAgain())
  }

  /** The changes of one force-started node may be abandoned by the next. */
  #startAgain(): void {
    const world = this.#world
    if (this.isOver) return
    if (world.chance(0.7)) this.#force()
    if (world.chance(0.4)) {
      world.schedule(world.between(300, 3_000), () => {
        if (this.isOver) return
        for (const node of this.#members()) node.crash()
        this.#startAgain()
      })
    } else for (const node of this.#members()) world.schedule(this.#downMs(), () => node.restart())
  }

  /** Runs force_boot, with or without forget_cluster_node --offline, while all nodes are down. */
  #force(): void {
    const members = this.#members()
    if (members.some(({ isUp }) => isUp)) return
    // A node that was forgotten without knowing it would form a cluster of its own.
    const { givenUp } = this.#options
    const node = this.#world.pick(members.filter(({ role, id }) => role === 'disc' && !givenUp.has(id)))
    if (node === undefined) return
    const other = this.#world.pick(members.filter((member) => member !== node))
    const forgotten = other !== undefined && this.#world.chance(0.2) ? [other] : []
    givenUp.note(forgotten.map((member) => member.node))
    this.#world.note(node.name, 'is forced', { forgotten: forgotten.map(({ name }) => name) })
    this.counts.forced += 1
    const known = [node.id, ...node.identity.contacts.map(({ id }) => id)]
    for (const { id } of members) if (!known.includes(id)) givenUp.unknownToForced(id)
    node.force(forgotten.map(({ id }) => id))
    node.restart()
  }

  #reset(node: MetadataNode): void {
    if (!node.isServing || this.#members().filter(({ isServing }) => isServing).length < 2) return
    const { givenUp } = this.#options
    const { id } = node
    this.counts.resets += 1
    this.#world.note(node.name, 'is reset')
    node.stopApp(() => {
      givenUp.ask(node.node)
      node.reset(() => {
        givenUp.done(id)
        this.#joinAgain(node)
      })
    })
  }

  /** The node rejoins through its contacts, or through the operator if none accepts it. */
  #changeType(node: MetadataNode): void {
    if (!node.isServing || this.#members().filter(({ isServing }) => isServing).length < 2) return
    const { givenUp } = this.#options
    const { id } = node
    this.counts.changes += 1
    node.stopApp(() => {
      givenUp.ask(node.node)
      node.changeRole(node.role === 'disc' ? 'ram' : 'disc', () => {
        if (node.id !== id) givenUp.done(id)
        this.#world.schedule(this.#world.between(0, 1_000), () => node.restart())
      })
    })
  }

  #joinAgain(node: MetadataNode): void {
    node.rejoin(this.#world.chance(0.8) ? 'disc' : 'ram')
  }

  #addOne(): void {
    const gone = this.#options.nodes.find(({ membership }) => membership === 'gone')
    if (gone !== undefined) this.#joinAgain(gone)
    else if (this.#options.nodes.length < NODES_MAX) this.#options.addJoining()
  }

  /** Forgets a node that is down. If it returns before a reset, it is refused. */
  #forgetOne(): void {
    const { givenUp } = this.#options
    const down = this.#world.pick(this.#members().filter(({ process, id }) => !process.isAlive && !givenUp.has(id)))
    const by = this.#serving()
    if (down === undefined || by?.service === undefined) return
    const { id } = down
    givenUp.ask(down.node)
    by.service.forget(id, (forgotten) => {
      this.#world.note(by.name, 'forgets', down.name, forgotten)
      if (forgotten.ok) {
        this.counts.forgotten += 1
        givenUp.note([down.node])
      } else if (forgotten.error.kind !== 'unavailable') givenUp.refused(id)
    })
  }

  #rename(node: MetadataNode): void {
    if (node.isServing) node.stopGracefully(this.#world.between(100, 2000), () => node.rename())
  }

  /** Runs update_cluster_nodes on a node that is down. */
  #updateNodes(): void {
    const down = this.#world.pick(this.#members().filter(({ isUp }) => !isUp))
    const by = this.#serving()
    if (down === undefined || by === undefined) return
    down.updateContacts([by.node.peer, ...by.identity.contacts].filter(({ id }) => id !== down.id))
  }

  #changePolicy(): void {
    this.counts.policies += 1
    const { service } = this.#serving() ?? {}
    if (this.#world.chance(0.6)) this.setPolicy()
    else if (service !== undefined) {
      this.#propose(service, { kind: 'clearPolicy', vhost: VHOST, name: 'ha' as PolicyName })
    }
  }

  #synchronise(): void {
    for (const node of this.#members()) {
      const { application } = node.node
      for (const queue of application?.directory.localQueues() ?? []) queue.mirrors?.sync()
    }
  }

  /** Deletes a queue with its messages, in all histories. */
  #deleteQueue(): void {
    const { service } = this.#serving() ?? {}
    const queue: QueueRecord | undefined = this.#world.pick([...(service?.current.queues() ?? [])])
    if (service === undefined || queue === undefined) return
    this.counts.deleted += 1
    this.deletions.push(queue)
    this.#propose(service, { kind: 'deleteQueue', vhost: VHOST, name: queue.name, force: true })
  }

  #propose(service: MetadataService, command: Command, done: (isDone: boolean) => void = () => undefined): void {
    service.propose(command, (outcome) => {
      this.#world.note('operator', command, outcome.ok ? 'ok' : outcome.error)
      done(outcome.ok)
    })
  }

  /** Excludes a node that was forgotten and continues alone because it never learned of that. */
  #serving(): MetadataNode | undefined {
    const { givenUp } = this.#options
    return this.#world.pick(this.#members().filter(({ takesClients, id }) => takesClients && !givenUp.has(id)))
  }

  #downMs(): number {
    return this.#world.chance(this.#longChance) ? LONG_MS : this.#world.between(50, 4_000)
  }

  #members(): readonly MetadataNode[] {
    return this.#options.nodes.filter(({ membership }) => membership === 'member')
  }
}
