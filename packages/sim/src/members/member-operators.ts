/**
 * What people do to the nodes and queues of a cluster, in every order: stop, start and kill, one or all; reset and join again, in another role or
 * not; add, forget, rename, tell who the members are; force a start, with or without forgetting others; set and clear policies, synchronise, delete and declare queues.
 * Members may be down meanwhile, new, or about to return.
 */
import type { MetadataService } from '@warren/cluster'
import type { PolicyName, QueueName, VhostName } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import type { MetadataNode } from '../metadata/metadata-node.ts'
import type { World } from '../world/world.ts'
import type { GivenUpDisks } from './given-up.ts'
import type { MemberQueues } from './member-queues.ts'

export interface MemberOperatorsOptions {
  readonly nodes: readonly MetadataNode[]
  readonly queuesOf: (node: MetadataNode) => MemberQueues
  readonly givenUp: GivenUpDisks
  /** A new node asks to be taken in. */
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
/** What takes a few commands in a row is rare among many: so some lives are about those. */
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
  /** Queues that they wanted to be deleted. */
  readonly deletions: QueueRecord[] = []
  /** What they had planned they leave. */
  isOver = false
  readonly #world: World
  readonly #options: MemberOperatorsOptions
  readonly #habits: readonly Habit[]
  /** Of those that go down, so many stay so until the end. */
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

  /** `done`: whether it was declared, or was there. */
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
    const names = this.#members().map(({ identity }) => identity.now.name)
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
    // Before the others have noticed.
    if (this.#world.chance(0.3)) this.#world.schedule(this.#world.between(150, 600), () => this.#changePolicy())
  }

  #startOne(): void {
    this.#world.pick(this.#members().filter(({ isUp }) => !isUp))?.restart()
  }

  /** All are down, and come back in some order; or one of them is forced, and the others come later. */
  #stopAll(): void {
    const world = this.#world
    const isKilled = world.chance(0.5)
    for (const node of this.#members()) {
      if (isKilled) node.crash()
      else world.schedule(world.between(0, 600), () => this.isOver || node.stopGracefully(LONG_MS))
    }
    world.schedule(1_500, () => this.#startAgain())
  }

  /** What one that was forced has done alone may be left behind by the next one. */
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

  /** force_boot, with forget_cluster_node --offline or without: where nobody runs. */
  #force(): void {
    const members = this.#members()
    if (members.some(({ isUp }) => isUp)) return
    // One that was forgotten, and does not know it, would be a cluster of its own.
    const { givenUp } = this.#options
    const node = this.#world.pick(members.filter(({ role, id }) => role === 'disc' && !givenUp.has(id)))
    if (node === undefined) return
    const other = this.#world.pick(members.filter((member) => member !== node))
    const forgotten = other !== undefined && this.#world.chance(0.2) ? [other] : []
    givenUp.note(forgotten.map(this.#options.queuesOf))
    this.#world.note(node.name, 'is forced', { forgotten: forgotten.map(({ name }) => name) })
    this.counts.forced += 1
    node.force(forgotten.map(({ id }) => id))
    node.restart()
  }

  #reset(node: MetadataNode): void {
    if (!node.isServing || this.#members().filter(({ isServing }) => isServing).length < 2) return
    const { givenUp, queuesOf } = this.#options
    this.counts.resets += 1
    this.#world.note(node.name, 'is reset')
    node.stopApp(() => {
      givenUp.ask(queuesOf(node))
      node.leave(() => this.#joinAgain(node))
    })
  }

  /** And back, by way of whom it knows; by the operator, if none of those takes it. */
  #changeType(node: MetadataNode): void {
    if (!node.isServing || this.#members().filter(({ isServing }) => isServing).length < 2) return
    const { givenUp, queuesOf } = this.#options
    const { id } = node
    this.counts.changes += 1
    node.stopApp(() => {
      givenUp.ask(queuesOf(node))
      node.commands.changeRole(node.role === 'disc' ? 'ram' : 'disc', (isMember) => {
        if (node.id !== id) givenUp.done(id)
        if (isMember) this.#world.schedule(this.#world.between(0, 1_000), () => node.restart())
        else node.join(() => this.#members().filter(({ service }) => service !== undefined))
      })
    })
  }

  #joinAgain(node: MetadataNode): void {
    node.reset(this.#world.chance(0.8) ? 'disc' : 'ram')
    node.join(() => this.#members().filter(({ service }) => service !== undefined))
  }

  #addOne(): void {
    const gone = this.#options.nodes.find(({ membership }) => membership === 'gone')
    if (gone !== undefined) this.#joinAgain(gone)
    else if (this.#options.nodes.length < NODES_MAX) this.#options.addJoining()
  }

  /** One that is down: it may be back before anybody has reset it, and is refused then. */
  #forgetOne(): void {
    const { givenUp, queuesOf } = this.#options
    const down = this.#world.pick(this.#members().filter(({ process, id }) => !process.isAlive && !givenUp.has(id)))
    const by = this.#serving()
    if (down === undefined || by?.service === undefined) return
    const { id } = down
    givenUp.ask(queuesOf(down))
    by.service.forget(id, (forgotten) => {
      this.#world.note(by.name, 'forgets', down.name, forgotten)
      if (forgotten.ok) {
        this.counts.forgotten += 1
        givenUp.note([queuesOf(down)])
      } else if (forgotten.error.kind !== 'unavailable') givenUp.refused(id)
    })
  }

  #rename(node: MetadataNode): void {
    if (node.isServing) node.stopGracefully(this.#world.between(100, 2000), () => node.rename())
  }

  /** update_cluster_nodes: one that is down asks who the members are now. */
  #updateNodes(): void {
    const down = this.#world.pick(this.#members().filter(({ isUp }) => !isUp))
    const by = this.#serving()
    if (down === undefined || by === undefined) return
    const contacts = [by.peer, ...by.identity.now.contacts].filter(({ id }) => id !== down.id)
    down.identity.replace({ ...down.identity.now, contacts })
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
      const { application } = this.#options.queuesOf(node)
      for (const queue of application?.directory.localQueues() ?? []) queue.mirrors?.sync()
    }
  }

  /** With what it holds, in every history that there may be. */
  #deleteQueue(): void {
    const { service } = this.#serving() ?? {}
    const queue: QueueRecord | undefined = this.#world.pick([...(service?.metadata.queues() ?? [])])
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

  /** Not one that was forgotten, and goes on alone because nobody could tell it. */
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
