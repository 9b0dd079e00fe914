/** The `BrokerContext` of the node `a`, with real metadata. Consensus, other nodes and queues follow a test's script. */

import { type ConsumeOptions, type LocalQueue, type QueueDirectory, Turn } from '@warren/broker'
import type { MetadataAccess, RequestDone, Unavailable } from '@warren/cluster'
import { ByteWriter, beginMqttExtension, EXTENSION_MQTT, encodeContent, endExtension, topicToKey } from '@warren/codec'
import { type Fake, fake, ManualTime } from '@warren/fakes'
import type { QueueName, VhostName } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, Metadata, type QueueRecord } from '@warren/model'
import type { Account } from '@warren/resources'
import { type BrokerContext, DEFAULT_BROKER_CONFIG } from '@warren/session'
import { vi } from 'vitest'

export const SPACE = { vhost: '/', exchange: 'amq.topic', isSparkplug: false }
export const GUEST = { name: 'guest', tags: [] }
export const UNAVAILABLE = { kind: 'unavailable', text: '' }

/** A message from an MQTT client, in the stored format. */
export function mqttContent(topic: string, { qos = 1, retain = false, body = 'x', from = '', ...more } = {}): Buffer {
  const writer = new ByteWriter()
  const address = { exchange: SPACE.exchange, routingKey: topicToKey(topic) }
  encodeContent({ ...address, properties: {}, body: Buffer.from(body), ...more }, writer)
  const [start, bytes] = [writer.length, Buffer.from(topic)]
  beginMqttExtension({ qos, retain, topic: bytes, topicStart: 0, topicEnd: bytes.length }, from, writer)
  endExtension(EXTENSION_MQTT, start, writer)
  return writer.toBuffer()
}

/** Counts bytes whatever their use. `check` refuses more than `spareBytes`. */
export class FakeAccount {
  bytes = 0
  spareBytes = Number.POSITIVE_INFINITY
  readonly node = { shares: { subscription: { limitBytes: 0 }, deduplication: { limitBytes: 2 ** 30 } } }
  bytesOf = () => this.bytes
  check = (use: Parameters<Account['check']>[0], bytes: number) =>
    bytes > this.spareBytes ? { kind: 'memoryLimit' as const, use, max: 1 } : undefined
  hold = () => {}
  ofVhost = () => this
  lease = () => {
    const lease = {
      bytes: 0,
      resizeAdmitted: (bytes: number) => {
        this.bytes += bytes - lease.bytes
        lease.bytes = bytes
      },
      shrink: (bytes: number) => lease.resizeAdmitted(lease.bytes - bytes),
      release: () => lease.resizeAdmitted(0),
    }
    return lease
  }
}

export class FakeNode {
  readonly time = new ManualTime()
  readonly metadata = new Metadata()
  readonly members: { id: string; running: boolean; incarnation: number }[]
  readonly account = new FakeAccount()
  readonly proposals: Command[] = []
  /** While `isStalled`, proposals and read barriers wait here. */
  readonly stalled: (() => void)[] = []
  isStalled = false
  /** The error of all proposals, and that of all read barriers. */
  refusal: Unavailable | undefined = undefined
  barrierError: Unavailable | undefined = undefined
  /** The requests to other nodes, as `[node, name, question]`. */
  readonly asked: [string, string, unknown][] = []
  /** The answers of other nodes. Undefined stands for a failed request. */
  answer = (_node: string, _name: string, _question: unknown) => true
  /** The options of each consumer, with its queue's name and its handle. */
  readonly consumers: (ConsumeOptions & { name: string; handle: object })[] = []
  readonly settled: string[] = []
  readonly notes = new Map<string, string>()
  readonly broker: BrokerContext
  readonly #handlers = new Map()
  #index = 0

  constructor(names = ['a']) {
    const { metadata, time } = this
    this.members = names.map((id) => ({ id, running: true, incarnation: 1, returns: 0 }))
    this.commit({ kind: 'bootstrap', clusterName: 'test', guestPasswordHash: '', featureFlags: FEATURE_FLAG_NAMES })
    const members = () => this.members
    Object.assign(metadata, { members, allMembers: members, member: (id: string) => this.member(id) })
    let serial = 0
    this.broker = fake<BrokerContext>({
      nodeId: 'a',
      incarnation: 1,
      clock: time,
      timers: time,
      turn: new Turn(time),
      account: this.account,
      config: { ...DEFAULT_BROKER_CONFIG },
      log: { warn: vi.fn() },
      refusals: { record: vi.fn() },
      changes: { report: vi.fn() },
      nextSerial: () => ++serial,
      releaseOwner: vi.fn((_owner, done) => done()),
      metadata: this.#metadataAccess(),
      directory: this.#directory(),
      meters: { isOn: false },
    })
  }

  member(id: string) {
    return this.members.find((member) => member.id === id)
  }

  commit(command: Fake<Command>) {
    this.#index += 1
    const sequence = this.#index
    return this.metadata.apply(sequence, {
      proposer: 'test',
      sequence,
      floor: sequence - 1,
      command: fake<Command>(command),
    }).outcome
  }

  declare(name: string, facts = {}) {
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: true }
    this.commit({ kind: 'declareQueue', vhost: '/', name, ...flags, arguments: [], leader: 'a', mirrors: [], ...facts })
    return this.metadata.queue('/' as VhostName, name as QueueName)
  }

  permit(permissions = {}, user = 'guest'): void {
    this.commit({ kind: 'setPermissions', user, vhost: '/', configure: '.*', write: '.*', read: '.*', ...permissions })
  }

  get bindingKeys(): string[] {
    return Array.from(this.metadata.bindings('/' as VhostName), ({ routingKey }) => routingKey)
  }

  /** A request from another node. The returned array receives the answer. */
  receive(name: string, question: unknown): unknown[] {
    const answers: unknown[] = []
    const respond = ({ value }: { value: Buffer }) => answers.push(...JSON.parse(value.toString()))
    this.#handlers.get(name)('b', Buffer.from(JSON.stringify([question])), respond)
    this.settle()
    return answers
  }

  /** Runs everything that can happen without time passing. */
  settle(): void {
    for (let steps = 0; this.time.step(); steps += 1) if (steps > 10_000) throw new Error('the node is never idle')
  }

  pass(ms: number): void {
    this.settle()
    for (let left = ms; left > 0; left -= 100) {
      this.time.advance(Math.min(100, left))
      this.settle()
    }
  }

  /** Lets the stalled proposals and barriers end. Later ones are stalled again if `isStalled`. */
  resume(isStalled = false): void {
    this.isStalled = isStalled
    for (const run of this.stalled.splice(0)) run()
    this.settle()
  }

  #later(run: () => void): void {
    if (this.isStalled) this.stalled.push(run)
    else this.time.soon(run)
  }

  #metadataAccess() {
    const access: Fake<MetadataAccess> = {
      current: this.metadata,
      servesAlone: false,
      isCurrent: () => !access.servesAlone,
      reachable: () => true,
      onRestored: () => () => {},
      onEvents: () => () => {},
      handle: (name, handler) => this.#handlers.set(name, handler),
      barrier: vi.fn((done) => this.#later(() => done(this.barrierError))),
      whenVisible: vi.fn((done) => this.#later(() => done(this.barrierError))),
      propose: (command, done) => {
        this.proposals.push(command)
        this.#later(() => done(this.refusal ? { ok: false, error: this.refusal } : this.commit(command)))
      },
      request: (node, name, payload, done) => {
        const respond: RequestDone = (response) => this.time.soon(() => done(response))
        if (node === 'a') return this.#handlers.get(name)(node, payload, respond)
        const answers = JSON.parse(payload.toString()).map((question: unknown) => {
          this.asked.push([node, name, question])
          return this.answer(node, name, question)
        })
        respond({ ok: true, value: Buffer.from(JSON.stringify(answers)) })
      },
    }
    return access
  }

  #directory(): Fake<QueueDirectory> {
    const get = (record: QueueRecord): Fake<Pick<LocalQueue, 'record' | 'settle' | 'consume'>> => ({
      record,
      settle: (index, outcome) => this.settled.push(`${outcome} ${index}`),
      consume: (options, done) => {
        const handle = { creditAvailable: vi.fn(), cancel: (left: () => void) => left(), handOver: vi.fn() }
        this.consumers.push({ ...options, name: record.name, handle })
        done({ ok: true, value: fake(handle) })
      },
    })
    const messageLog: Fake<QueueDirectory['messageLog']> = {
      isDiskFull: false,
      unsyncedBytes: 0,
      located: {},
      locate: () => {},
      isInMemory: () => true,
      retain: () => {},
      release: () => {},
      positionOfLocated: () => 1,
      nodeNotes: () => this.notes,
      appendNodeNote: vi.fn((name, text) => (text === '' ? this.notes.delete(name) : this.notes.set(name, text))),
    }
    return {
      get,
      messageLog,
      account: this.account,
      claims: { holders: new Set() },
      turn: { logDirty: () => {} },
      extensionHook: {},
      changed: () => {},
      lengthLimits: { isOn: false },
      stored: { addOutsideQueues() {} },
      openUnlisted: (record: QueueRecord) => ({ ...get(record), isClosed: false }),
      closeUnlisted: vi.fn(),
    }
  }
}
