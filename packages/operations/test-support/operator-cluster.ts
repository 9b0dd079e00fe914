/**
 * Nodes for the tests of operator actions. They share one real `Metadata`, and forward actions to each other as JSON.
 * The node with the id `a` has the name `rabbit@a`, and receives the requests. A test replaces the ports that it needs.
 */
import { IDLE_STATISTICS } from '@warren/broker'
import type { Unavailable } from '@warren/cluster'
import { plainToTable } from '@warren/codec'
import { type Fake, fake } from '@warren/fakes'
import {
  fail,
  type LogFields,
  type NodeId,
  ok,
  present,
  type QueueName,
  type QueueUid,
  RefusalHistory,
  type Result,
  SILENT_LOG,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import {
  type Command,
  FEATURE_FLAG_NAMES,
  type MemberRecord,
  Metadata,
  type QueueRecord,
  validateCommand,
} from '@warren/model'
import { expect } from 'vitest'
import { Activity } from '../src/node/activity.ts'
import { LastSizes } from '../src/node/last-sizes.ts'
import type { Place } from '../src/node/node-control.ts'
import type { ActingUser, ActionContext, AnyAction } from '../src/registry/action.ts'
import { runAction, runOnQueue } from '../src/registry/run-action.ts'
import { answerPeer } from '../src/registry.ts'

export const NO_QUORUM = { kind: 'unavailable', text: 'no metadata quorum' }
export const QUORUM = { 'x-queue-type': 'quorum' }
export const STREAM = { 'x-queue-type': 'stream' }

export class OperatorCluster {
  readonly metadata = new Metadata()
  /** The ids of the nodes that respond to no other node. */
  readonly unreachable = new Set<string>()
  /** The errors with which proposals fail, by the kind of their command. */
  readonly failures = new Map<string, Unavailable>()
  /** The statistics that differ from those of an idle queue, by queue name. */
  readonly statistics = new Map<string, object>()
  /** The queues whose leaders have prepared for a leader change. */
  readonly prepared: string[] = []
  readonly logged: { readonly level: string; readonly text: string }[] = []
  readonly log = {
    ...SILENT_LOG,
    info: (text: string, fields?: LogFields) => this.logged.push({ level: 'info', text, ...fields }),
    warn: (text: string, fields?: LogFields) => this.logged.push({ level: 'warn', text, ...fields }),
  }
  /** Stands for the changes that other nodes make while an action runs. */
  afterProposal: (command: Command) => void = () => {}
  readonly #places = new Map<string, Place>()

  /** Each letter of `ids` is a running disc node. */
  constructor(ids = 'abc', { disabledFlag = '' } = {}) {
    const featureFlags = FEATURE_FLAG_NAMES.filter((name) => name !== disabledFlag)
    this.apply({ kind: 'bootstrap', clusterName: 'test', guestPasswordHash: '', featureFlags })
    for (const id of ids) this.join(id)
  }

  get node() {
    return this.at('a').node
  }

  get app() {
    return this.at('a').app
  }

  at(id: string): Place {
    return present(this.#places.get(id))
  }

  async run(action: Parameters<typeof runAction>[1], input = {}, context: Partial<ActionContext> = {}) {
    return runAction({ ...this.at('a'), log: this.log, ...context }, action, input)
  }

  async runOn(
    queue: string,
    action: Parameters<typeof runOnQueue>[1],
    input = {},
    context: Partial<ActionContext> = {},
  ) {
    return runOnQueue({ ...this.at('a'), log: this.log, ...context }, action, this.queue(queue), input)
  }

  /** The result of an action that must succeed. */
  async result(action: Parameters<typeof runAction>[1], input = {}, context: Partial<ActionContext> = {}) {
    return unwrap(await this.run(action, input, context))
  }

  /** Returns the events of a command that must succeed. */
  apply(command: Fake<Command>) {
    const { outcome, events } = this.#commit(fake<Command>(command))
    unwrap(outcome)
    return events
  }

  /** A node with a `site` is a standby member. Any other node starts. */
  join(id: string, options: { role?: MemberRecord['role']; site?: string; firstNode?: string } = {}): void {
    this.#places.set(id, this.#newPlace(id))
    const address = { host: id, clusterPort: 25672, featureFlags: FEATURE_FLAG_NAMES }
    this.apply({ kind: 'addMember', id, name: `rabbit@${id}`, role: 'disc', ...address, ...options })
    if (options.site === undefined) this.start(id)
  }

  start(node: string): void {
    const incarnation = this.#member(node).incarnation + 1
    const address = { host: node, clusterPort: 25672, amqpPort: 5672 }
    this.apply({
      kind: 'nodeUp',
      node,
      incarnation,
      ...address,
      version: '0.4.0',
      reachableNodes: [],
      featureFlags: FEATURE_FLAG_NAMES,
    })
  }

  stop(node: string) {
    return this.apply({ kind: 'nodeDown', node, incarnation: this.#member(node).incarnation })
  }

  drain(node: string): void {
    this.apply({ kind: 'setDraining', node, incarnation: this.#member(node).incarnation, isDraining: true })
  }

  label(node: string, zone: string | undefined, machine?: string): void {
    this.apply({ kind: 'setFailureDomain', node, zone, machine })
  }

  addVhost(name: string): void {
    this.apply({ kind: 'addVhost', name, description: '', tags: [] })
  }

  /** The user gets `permissions` in the vhost `/`, unless they name another one. */
  addUser(name: string, permissions = {}): void {
    this.apply({ kind: 'addUser', name, passwordHash: '', tags: [] })
    this.apply({ kind: 'setPermissions', user: name, vhost: '/', configure: '', write: '', read: '', ...permissions })
  }

  /** Mirrors the matching queues to `count` nodes, including the leader. */
  mirror(pattern: string, count: number, others = {}): void {
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': count, ...others })
    this.apply({
      kind: 'setPolicy',
      vhost: '/',
      name: `ha ${pattern}`,
      pattern,
      applyTo: 'queues',
      definition,
      priority: 0,
    })
  }

  /** Declares a durable queue on the node `a`, with all replicas in sync. `options` replace fields of the command. */
  declare(name: string, table = {}, options: { vhost?: string; connection?: string } = {}): QueueRecord {
    const flags = {
      durable: true,
      autoDelete: false,
      exclusive: 'connection' in options,
      serverNamed: name.startsWith('amq.'),
    }
    this.apply({
      kind: 'declareQueue',
      vhost: '/',
      name,
      ...flags,
      arguments: plainToTable(table),
      leader: 'a',
      mirrors: [],
      ...options,
    })
    this.synchronise(name, options.vhost)
    return this.queue(name, options.vhost)
  }

  declareExchange(name: string, type: string, table = {}, options = {}): void {
    const flags = { durable: true, autoDelete: false, internal: false }
    this.apply({
      kind: 'declareExchange',
      vhost: '/',
      name,
      type,
      ...flags,
      arguments: plainToTable(table),
      ...options,
    })
  }

  bind(source: string, name: string, routingKey = '', table = {}): void {
    this.apply({
      kind: 'bind',
      vhost: '/',
      source,
      destination: { kind: 'queue', name },
      routingKey,
      arguments: plainToTable(table),
    })
  }

  delete(name: string) {
    return this.apply({ kind: 'deleteQueue', vhost: '/', name, force: true })
  }

  queue(name: string, vhost = '/'): QueueRecord {
    return present(this.metadata.queue(vhost as VhostName, name as QueueName))
  }

  /** Adds the running mirrors to the sync set, and returns how many were not in it. */
  synchronise(name: string, vhost = '/'): number {
    const { mirrors, syncSet } = this.queue(name, vhost)
    const lagging = mirrors.filter((node) => !syncSet.includes(node) && this.#member(node).running)
    for (const node of lagging) {
      const { uid, epoch, mirrorsChangedAt } = this.queue(name, vhost)
      this.apply({ kind: 'growSyncSet', uid, epoch, mirrorsChangedAt, node })
    }
    return lagging.length
  }

  /** Removes a mirror from the sync set. */
  fallBehind(name: string, node: string): void {
    const { uid, epoch } = this.queue(name)
    this.apply({ kind: 'shrinkSyncSet', uid, epoch, node })
  }

  /** From now on, every new replica is in sync as soon as it has been proposed. */
  copyInstantly(): void {
    this.afterProposal = () => {
      for (const { name, vhost, state } of [...this.metadata.queues()])
        if (state === 'running') this.synchronise(name, vhost)
    }
  }

  #member(id: string): MemberRecord {
    return present(this.metadata.member(id as NodeId))
  }

  #commit(command: Command) {
    const index = this.metadata.appliedIndex + 1
    return this.metadata.apply(index, { proposer: 'test', sequence: index, floor: index - 1, command })
  }

  async #propose(command: Command) {
    const valid = validateCommand(command)
    if (!valid.ok) return valid
    if (this.failures.has(command.kind)) return fail(this.failures.get(command.kind))

    await Promise.resolve() // A proposal is never applied before `propose` returns.
    const { outcome } = this.#commit(valid.value)
    this.afterProposal(command)
    return outcome
  }

  async #ask(id: string, query: object) {
    if (this.unreachable.has(id) || !this.#member(id).running)
      return fail({ kind: 'unavailable' as const, text: 'timeout' })
    const sent = (value: unknown) => JSON.parse(JSON.stringify(value))
    return ok(sent(await answerPeer(this.at(id).node, sent(query))))
  }

  #newPlace(id: string): Place {
    const name = `rabbit@${id}`
    const app = this.#newApp(id)
    const node: Fake<Place['node']> = {
      id,
      name,
      app: () => app,
      settings: { defaultQueueType: 'classic', passwordProblem: () => undefined },
      snapshot: () => ({
        name,
        version: '0.4.0',
        rabbitmqVersion: '3.13.7',
        alarms: [],
        alarmsSinceMs: {},
        vhostAlarms: [],
        memoryUses: [],
        listeners: [],
        clockAheadMs: 0,
        differingSettings: [],
        targetClusterSize: 1,
        duplicates: [],
        keptAside: [],
        memory: { totalBytes: 1 },
      }),
      hashPassword: (password: string) => `hash of ${password}`,
      verifyPassword: (hash: string, password: string) => hash.endsWith(`hash of ${password}`),
    }
    return fake({ node, app })
  }

  #reachedBy(id: string): string[] {
    const isReached = (member: { id: string; running: boolean }) =>
      member.id === id || (member.running && !this.unreachable.has(member.id))
    return [...this.metadata.allMembers()].filter(isReached).map(({ name }) => name)
  }

  #newApp(id: string): Fake<Place['app']> {
    const none = () => []
    const nameOf = (uid: QueueUid) => this.metadata.queueByUid(uid)?.name ?? ''
    return {
      metadata: this.metadata,
      incarnation: 1,
      isStandby: false,
      hasStandbyVoters: false,
      propose: (command: Command) => this.#propose(command),
      changes: { report() {} },
      proposalRules: () => ({ filters: [], countsAllVhosts: false }),
      askPeer: (peer: string, query: object) => this.#ask(peer, query),
      barrier: async () => ok(undefined),
      view: () => ({
        leader: 'rabbit@a',
        reaches: this.#reachedBy(id),
        misses_since: {},
        partition: null,
        way_out: null,
      }),
      timers: {
        after: (_delayMs: number, callback: () => void) => {
          const immediate = setImmediate(callback)
          return { cancel: () => clearImmediate(immediate) }
        },
      },
      lastSizes: new LastSizes(() => true),
      queueStatistics: async (uid: QueueUid) => ({ ...IDLE_STATISTICS, ...this.statistics.get(nameOf(uid)) }),
      observedQueue: () => ({ numbers: () => ({ consumers: 1 }), waits: { oldestMs: () => 0 } }),
      leaderQueue: (uid: QueueUid) => ({
        prepareHandOver: async () => void this.prepared.push(nameOf(uid)),
        mirrors: { sync: () => this.synchronise(nameOf(uid)), cancelSync: () => 0 },
      }),
      ledQueue: () => undefined,
      queueActivity: () => ({ openCount: 0, dormantSessionBacklogs: 0 }),
      clients: {
        eachConnection: none,
        eachChannel: none,
        listConsumers: none,
        listLimitUsage: none,
        listVhostUse: none,
        forEachUnacked: none,
        listLateDeliveries: () => [],
        listWaitingPublishes: () => [],
        purgeWaitingPublishes: () => 0,
        refusalHistory: new RefusalHistory({ nowMs: () => 0, wallMs: () => 0 }),
      },
      savedMessages: { keptCount: () => 0 },
      shovels: { list: none },
      federationLinks: { list: none },
      ledQueues: none,
      partitions: none,
      ownFaults: () => ({ isDeclaredDown: false, diskFailure: undefined }),
      health: () => ({ state: 'healthy', part: undefined, isDemoted: false, syncMs: 0, oldestWriteMs: 0 }),
      peerLateness: none,
      vhostAlarms: none,
      discards: none,
      expiredArrivals: none,
      streamDamage: none,
      futureStreams: none,
      unroutableLimit: () => 1_000_000_000,
    }
  }
}

export function unwrap<Value>(outcome: Result<Value, unknown>): Value {
  if (!outcome.ok) throw new Error(`unexpected failure: ${JSON.stringify(outcome.error)}`)
  return outcome.value
}

/** A pattern for `toMatchObject`: an error of this kind, whose text contains `text`. */
export function failure(kind: string, text?: string) {
  return fail(text === undefined ? { kind } : { kind, text: expect.stringContaining(text) })
}

export function namesOf(items: Iterable<{ readonly name: string }>): string[] {
  return Array.from(items, ({ name }) => name)
}

/** The context of an HTTP user who has access only to the vhost `/`. */
export function actingUser(name: string, tag = 'management'): { user: ActingUser } {
  const isAdministrator = tag === 'administrator'
  const isMonitor = isAdministrator || tag === 'monitoring'
  return {
    user: {
      principal: { name: name as UserName, tags: [tag] },
      isAdministrator,
      isMonitor,
      isConsole: false,
      seesVhost: (vhost) => vhost === '/',
      refusalOf: () => undefined,
    },
  }
}

/** The parser of an option of the action's first ctl command. */
export function parserOf(action: AnyAction, flag: string) {
  return present(action.commands?.[0]?.options?.find(({ flags }) => flags.startsWith(flag))).parse
}

/** Counts how often `work` lets the node's other work run. */
export async function countSlices(work: () => Promise<unknown>): Promise<number> {
  let count = 0
  const scheduler = {
    nextSlice: async () => {
      count += 1
    },
  }
  await new Activity(fake(scheduler), 'test').run(work)
  return count
}
