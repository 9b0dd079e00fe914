/**
 * Real connections, sessions and channels on real metadata, with scripted queues and a scripted metadata service. It is
 * synchronous, so a test can act between a request and its response, and can make any response fail.
 */

import { Authenticator, FailedLogins, UNRESTRICTED } from '@warren/auth'
import { type ConfirmParts, type QueueHandle, RouteCache, Turn } from '@warren/broker'
import type { MetadataAccess, ProposeDone, Unavailable } from '@warren/cluster'
import { ByteWriter, type PlainTable, plainToTable, tableToPlain } from '@warren/codec'
import { type Fake, fake, ManualTime } from '@warren/fakes'
import {
  fail,
  type Log,
  type MessageRef,
  type NodeId,
  present,
  type QueueName,
  RefusalRecorder,
  SeededRandom,
  type VhostName,
} from '@warren/kernel'
import { type Command, delayOf, FEATURE_FLAG_NAMES, Metadata, type QueueRecord } from '@warren/model'
import { ConnectionLimiter, type FlowGate, NodeMemory } from '@warren/resources'
import { BufferPool } from '@warren/storage'
import type { Broker } from '../src/broker.ts'
import { OpenConnection } from '../src/client-connection.ts'
import type { BrokerContext } from '../src/index.ts'
import { Alarms } from '../src/node/alarms.ts'
import { type BrokerConfig, DEFAULT_BROKER_CONFIG } from '../src/node/broker-config.ts'
import { BrokerCounters } from '../src/node/broker-counters.ts'
import { DirectReplies } from '../src/node/direct-replies.ts'
import { ExchangeCounts } from '../src/node/exchange-counts.ts'
import { type ClientOptions, ScriptedClient } from './scripted-client.ts'
import { propertiesOf, ScriptedQueue } from './scripted-queue.ts'

export const PLAIN_HASH = { verify: (stored: string, password: string) => stored === password }

/** The metadata service of node `a`, the only member. */
export class ScriptedMetadata {
  current = new Metadata()
  /** While set, these are the texts of the failures of `propose`, `confirmAbsence` and `whenVisible`. */
  unavailable: string | undefined = undefined
  doubt: string | undefined = undefined
  invisible: string | undefined = undefined
  /** Commands that are committed, and that this node applies at its next barrier or proposal. */
  readonly unapplied: object[] = []
  readonly eventListeners = new Set<Parameters<MetadataAccess['onEvents']>[0]>()
  readonly restoreListeners = new Set<(metadata: Metadata) => void>()
  readonly #time: ManualTime
  readonly #effects: unknown[]

  constructor(time: ManualTime, effects: unknown[]) {
    this.#time = time
    this.#effects = effects
    this.commit({
      kind: 'bootstrap',
      clusterName: 'test',
      guestPasswordHash: 'guest',
      featureFlags: FEATURE_FLAG_NAMES,
    })
    this.addNode('a')
  }

  addNode(id: string): void {
    const address = { host: id, clusterPort: 1, featureFlags: FEATURE_FLAG_NAMES }
    this.commit({ kind: 'addMember', id, name: `rabbit@${id}`, role: 'disc', ...address })
    this.commit({ kind: 'nodeUp', node: id, incarnation: 1, amqpPort: 2, version: '0', reachableNodes: [], ...address })
  }

  /** A user whose password is its name. The permissions in `/` default to all. */
  addUser(name: string, permissions: object = {}, tags: readonly string[] = []): void {
    this.commit({ kind: 'addUser', name, passwordHash: name, tags })
    this.permit(name, permissions)
  }

  permit(user: string, permissions: object = {}): void {
    this.commit({ kind: 'setPermissions', user, vhost: '/', configure: '.*', write: '.*', read: '.*', ...permissions })
  }

  addExchange(name: string, type: string, table: PlainTable = {}, more = {}): void {
    const flags = { durable: true, autoDelete: false, internal: false }
    this.commit({ kind: 'declareExchange', vhost: '/', name, type, ...flags, arguments: plainToTable(table), ...more })
  }

  bind(
    source: string,
    name: string,
    routingKey = '',
    table: PlainTable = {},
    kind: 'queue' | 'exchange' = 'queue',
  ): void {
    const destination = { kind, name }
    this.commit({ kind: 'bind', vhost: '/', source, destination, routingKey, arguments: plainToTable(table) })
  }

  commit(command: Fake<Command>): void {
    const outcome = this.#apply(command)
    if (!outcome.ok) throw new Error(`refused: ${JSON.stringify(outcome.error)}`)
  }

  propose(command: Command, done: ProposeDone): void {
    this.#ask(`propose ${command.kind}`, () => {
      const error = unavailable(this.unavailable)
      done(error === undefined ? this.#apply(command) : fail(error))
    })
  }

  barrier: MetadataAccess['barrier'] = (done) => this.#ask('barrier', done)
  confirmAbsence: MetadataAccess['confirmAbsence'] = (done) => this.#ask('barrier', () => done(unavailable(this.doubt)))
  whenVisible: MetadataAccess['whenVisible'] = (done) =>
    this.#ask('await visibility', () => done(unavailable(this.invisible)))
  request: MetadataAccess['request'] = (_node, _name, _payload, done) =>
    this.#time.soon(() => done(fail({ kind: 'unavailable', text: 'no response' })))
  onEvents: MetadataAccess['onEvents'] = (listener) => subscribe(this.eventListeners, listener)
  onRestored: MetadataAccess['onRestored'] = (listener) => subscribe(this.restoreListeners, listener)
  onReachable = () => () => {}
  handle = () => {}
  reachable = () => true
  isCurrent = () => true
  isStored = () => true
  ownDisk: MetadataAccess['ownDisk'] = { storeLag: 'none', diskStall: 'none', checkpoints: { next: 1, stored: 0 } }
  health = () => ({ syncMs: 0 })

  #ask(request: string, respond: () => void): void {
    this.#effects.push(request)
    this.#time.soon(() => {
      for (const command of this.unapplied.splice(0)) this.commit(command)
      respond()
    })
  }

  #apply(command: Fake<Command>) {
    const index = this.current.appliedIndex + 1
    const { outcome, events } = this.current.apply(index, {
      proposer: 'test/1',
      sequence: index,
      floor: 0,
      command: fake<Command>(command),
    })
    for (const listener of [...this.eventListeners]) listener(events, index)
    return outcome
  }
}

export function queueDeclaration(name: string, table: PlainTable = {}, more = {}): Fake<Command> {
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const place = { leader: 'a', mirrors: [] }
  return { kind: 'declareQueue', vhost: '/', name, ...flags, arguments: plainToTable(table), ...place, ...more }
}

export class ScriptedNode {
  readonly time = new ManualTime()
  readonly memory = new NodeMemory(this.time)
  /** The calls to queues, to the metadata service and to protocols, in order. */
  readonly effects: unknown[] = []
  /** The reports to the event exchange, the firehose, the log and the record of logins. */
  readonly events: unknown[] = []
  readonly service: ScriptedMetadata
  /** A `BrokerContext`, in which a test may replace parts before it connects. */
  readonly context: BrokerContext
  /** The limits on connections and channels, by kind of owner. */
  readonly limits: { vhost?: object; user?: object } = {}
  /** The current handle of each queue, by uid. */
  readonly handles = new Map<number, ScriptedQueue>()
  /** The messages that were passed to queues. `settle` reports the outcome of all their parts. */
  readonly published: {
    queues: string[]
    headers: PlainTable
    properties: object
    ttlMs: number
    headBytes: number
    message: MessageRef
    settle(isDone?: boolean): void
  }[] = []
  /** Returned by the dispatcher. */
  gate: FlowGate | undefined = undefined
  readonly guarded = new Set<unknown>()
  readonly streamListeners = new Set<() => void>()

  constructor(config: Partial<BrokerConfig> = {}) {
    const { time, effects, events } = this
    this.service = new ScriptedMetadata(time, effects)
    const metadata = fake<MetadataAccess>(this.service)
    const [nodeId, secrets] = ['a' as NodeId, new SeededRandom(1)]
    const log = fake<Log>({ warn: (text, fields) => events.push({ warning: text, ...fields }) })
    let serial = 0
    const refusals = new RefusalRecorder()
    this.context = fake<BrokerContext>({
      nodeId,
      incarnation: 1,
      clock: time,
      timers: time,
      secrets,
      metadata,
      log,
      channelLog: log,
      config: { ...DEFAULT_BROKER_CONFIG, ...config },
      directory: {
        generation: 0,
        // One class stands for all three kinds of handle.
        get: (record): Omit<ScriptedQueue, 'kind'> => this.#handleOf(record),
        lengthLimits: { isOn: false },
        awaitLanes: (_nodes, done) => done(),
        claims: { holders: new Set() },
        streams: { onDeleted: (listener) => subscribe(this.streamListeners, listener) },
        messageLog: { buffers: new BufferPool() },
      },
      dispatcher: {
        publish: (targets, _count, message, tracker, seqNo) => this.#dispatch(targets, message, tracker, seqNo),
        waiting: {
          isEmpty: true,
          hasUnroutedCapacity: () => false,
          purge: () => 0,
          outlastsNode: (queue) => queue?.durable === true,
        },
        wouldWait: () => false,
        reachesNoneNow: () => false,
        delayFor: (headers) => delayOf(headers, time.wallMs()),
      },
      turn: new Turn(time),
      account: this.memory.open(),
      authenticator: new Authenticator({ hash: PLAIN_HASH, clock: { wallMs: () => 0 }, loopbackUsers: ['guest'] }),
      failedLogins: new FailedLogins(),
      noteLogin: (fact: object) => events.push(fact),
      connectionLimiter: new ConnectionLimiter({
        nodeId,
        metadata,
        timers: time,
        limits: fake({ of: ({ kind }) => this.limits[kind] }),
      }),
      meters: { isOn: false },
      firehose: {
        isOn: false,
        published: (_by, targets) => events.push(`traced publish to ${targets.map(({ record }) => record.name)}`),
        delivered: (_by, step, source, start, end) => events.push({ ...step, content: source.subarray(start, end) }),
      },
      events: {
        connection: (action: string) => events.push(`connection.${action}`),
        channel: (action: string) => events.push(`channel.${action}`),
        consumer: (action: string, _channel, { tag }) => events.push(`consumer.${action} ${tag}`),
      },
      streamConsumers: {
        consume: (stream, options, more, done) => stream.consume({ ...options, ...more }, done),
        settlementsOf: () => new Map(),
      },
      alarms: new Alarms(),
      replies: new DirectReplies({ nodeId, metadata, secrets, refusals }),
      refusals,
      counters: new BrokerCounters(),
      exchangeCounts: new ExchangeCounts(metadata),
      writer: new ByteWriter(),
      changes: { report() {} },
      nextSerial: () => ++serial,
      routesOf: (vhost, user) => new RouteCache(this.context, vhost, user),
      releaseOwner: (connection: string, done) =>
        metadata.propose({ kind: 'connectionClosed', connection }, () => done()),
    })
  }

  /** Declares a queue, and returns its handle. */
  declare(name = 'q', table: PlainTable = {}, more = {}): ScriptedQueue {
    this.service.commit(queueDeclaration(name, table, more))
    return this.queue(name)
  }

  queue(name: string): ScriptedQueue {
    return this.#handleOf(present(this.service.current.queue('/' as VhostName, name as QueueName)))
  }

  /** Gives the queue a new handle, as a change of its leader does. */
  replace({ record }: ScriptedQueue, label: string): ScriptedQueue {
    this.handles.set(record.uid, new ScriptedQueue(this, record, label))
    Object.assign(this.context.directory, { generation: this.context.directory.generation + 1 })
    return this.#handleOf(record)
  }

  /** Makes an authentication backend accept every login. Returns the permissions, which allow everything by default. */
  useBackend(overrides: object = {}, tags: readonly string[] = []) {
    const permissions = { ...UNRESTRICTED, ...overrides }
    const logins: Fake<BrokerContext['logins']> = {
      logIn: ({ user }, done) => done(fake({ ok: true, value: { name: user, tags, permissions } })),
    }
    Object.assign(this.context, { logins })
    return permissions
  }

  /** A connection that has not logged in. */
  connect(options?: ClientOptions): ScriptedClient {
    const guard = {
      add: (connection: unknown) => this.guarded.add(connection),
      remove: (connection: unknown) => this.guarded.delete(connection),
      inputHandled: () => this.effects.push('guard checked'),
    }
    const connect: Broker['connect'] = (protocol, transport, sink) =>
      new OpenConnection(this.context, protocol, transport, sink, fake(guard), () => {})
    return new ScriptedClient({ connect }, this.effects, options)
  }

  /** A connection with a channel. The effects so far are dropped. */
  open(user = 'guest', options?: ClientOptions): ScriptedClient {
    const client = this.connect(options).open(user)
    this.run()
    this.events.length = 0
    return client
  }

  /** The effects since the last call. */
  take(): unknown[] {
    return this.effects.splice(0)
  }

  /** Like `take`, after all responses have arrived and `ms` have passed. */
  run(ms = 0): unknown[] {
    for (let passedMs = 0; ; passedMs += 10) {
      for (let steps = 0; this.time.step(); steps += 1) if (steps > 100) throw new Error('the requests do not end')
      if (passedMs >= ms) return this.take()
      this.time.advance(Math.min(10, ms - passedMs))
    }
  }

  #handleOf(record: QueueRecord): ScriptedQueue {
    if (!this.handles.has(record.uid)) this.handles.set(record.uid, new ScriptedQueue(this, record))
    return present(this.handles.get(record.uid))
  }

  #dispatch(
    targets: readonly QueueHandle[],
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
  ): FlowGate | undefined {
    const queues = targets.map(({ record }) => record.name)
    const { headers = [], ...properties } = propertiesOf(message.source, message.contentStart)
    const settle = (isDone = true) => {
      for (const _ of targets) tracker?.[isDone ? 'partDone' : 'partFailed'](seqNo, { cause: 'leaderUnreachable' })
    }
    tracker?.expect(seqNo, targets.length)
    this.effects.push(`published to ${queues}`)
    const { ttlMs, recordBytes, contentStart, contentEnd } = message
    const headBytes = recordBytes - (contentEnd - contentStart)
    this.published.push({ queues, headers: tableToPlain(headers), properties, ttlMs, headBytes, message, settle })
    return this.gate
  }
}

/** A node with the queue `q`, and a client with a channel. */
export function openScripted(table: PlainTable = {}, config: Partial<BrokerConfig> = {}) {
  const node = new ScriptedNode(config)
  const queue = node.declare('q', table)
  const client = node.open()
  /** Subscribes, and drops the effects so far. */
  const consume = (...request: Parameters<ScriptedClient['subscribe']>): void => {
    client.subscribe(...request)
    node.run()
  }
  return { node, queue, client, consume, channel: client.channel, account: client.session?.account, done: client.done }
}

export const QUORUM = { 'x-queue-type': 'quorum' }
export const STREAM = { 'x-queue-type': 'stream' }

function unavailable(text: string | undefined): Unavailable | undefined {
  return text === undefined ? undefined : { kind: 'unavailable', text }
}

function subscribe<Listener>(listeners: Set<Listener>, listener: Listener): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}
