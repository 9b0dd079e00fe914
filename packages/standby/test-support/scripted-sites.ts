/** Nodes of two sites with real metadata and a real `Standby`, whose Raft group, sources and clients a test scripts. */

import type { Mark, MarkReport } from '@warren/broker'
import type {
  Alarm,
  MetadataAccess,
  ProposeDone,
  ProposeOutcome,
  RequestDone,
  RequestHandler,
  Unavailable,
} from '@warren/cluster'
import { fake, ManualTime, MemoryDisk, promisesSettled } from '@warren/fakes'
import { fail, type Incarnation, type NodeId, ok, present, type Result, SILENT_LOG } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, Metadata } from '@warren/model'
import { addMember, currentNodeUp, declareQueue } from '../../model/src/metadata.arbitrary.ts'
import { Standby } from '../src/index.ts'

export { currentNodeUp, declareQueue, nodeDown, table } from '../../model/src/metadata.arbitrary.ts'

const STEP_MS = 50

type EventsListener = Parameters<MetadataAccess['onEvents']>[0]

class ScriptedSource {
  readonly time: ManualTime
  marks: (Mark & { atWallMs: number })[] = []
  gaps = 0
  writeCount = 0
  behindCount = 0
  pendingBytes = 0
  /** Undefined for a source that never reports. */
  delayMs: number | undefined = 0
  onMark = (_mark: Mark) => {}

  constructor(time: ManualTime) {
    this.time = time
  }

  get released() {
    return Math.max(0, ...this.marks.map(({ releasedRound }) => releasedRound))
  }

  mark(mark: Mark, done: (report: MarkReport) => void) {
    this.marks.push({ ...mark, atWallMs: this.time.wallMs() })
    this.onMark(mark)
    if (this.delayMs === undefined) return
    this.time.after(this.delayMs, () => done({ ...this.reportNow(), isClean: this.behindCount === 0 }))
  }

  reportNow() {
    return { isClean: false, gaps: this.gaps, behindCount: this.behindCount, pendingBytes: this.pendingBytes }
  }
}

class ScriptedStore {
  readonly time: ManualTime
  /** The reads that remain. Each takes 100 ms. */
  unreadCount = 0
  isIntact = true
  passCount = 0

  constructor(time: ManualTime) {
    this.time = time
  }

  verification = () => this

  async *pass() {
    this.passCount += 1
    while (this.unreadCount > 0) {
      await new Promise<void>((resolve) => this.time.after(100, resolve))
      this.unreadCount -= 1
      yield 1
    }
    return this.isIntact
  }
}

class ScriptedClients {
  calls: string[] = []
  connectionCount = 2
  unconfirmed = 0
  /** Connections that outlive `close` and `seal`. */
  stuck = 0

  hasUnconfirmed = () => this.unconfirmed > 0
  stopInput = () => this.calls.push('stopInput')
  seal = () => this.calls.push('seal')
  resume = () => this.calls.push('resume')

  close() {
    this.calls.push('close')
    this.connectionCount = this.stuck
  }
}

class ScriptedNode {
  readonly id: NodeId
  readonly sites: ScriptedSites
  readonly queues: ScriptedSource
  readonly streams: ScriptedSource
  readonly store: ScriptedStore
  clients = new ScriptedClients()
  standby: Standby | undefined
  alarms: Alarm[] = []
  current = new Metadata()
  disk = new MemoryDisk()
  handlers = new Map()
  listeners = new Set<EventsListener>()
  incarnation = 1 as Incarnation
  /** The node applies no command, except for a barrier. */
  isLagging = false
  isCutOff = false
  /** The node believes that it is the Raft leader, which no barrier confirms. */
  isDeposed = false
  isSalvaging = false
  suspectsSplit = false
  messagesPerQueue = 0
  readiness = { protocols: ['amqp'], problems: [], hasAlarm: false }
  wallOffsetMs = 0
  /** For each response to this node. */
  delayMs = 0

  constructor(id: string, sites: ScriptedSites) {
    this.id = id as NodeId
    this.sites = sites
    this.queues = new ScriptedSource(sites.time)
    this.streams = new ScriptedSource(sites.time)
    this.store = new ScriptedStore(sites.time)
  }

  get lag() {
    return this.standby?.status().lag
  }

  async start() {
    const { time } = this.sites
    await this.standby?.stop()
    this.clients = new ScriptedClients()
    this.standby = await Standby.start({
      self: this.id,
      incarnation: this.incarnation,
      isStandby: present(this.current.member(this.id)).isStandby,
      cluster: fake(this),
      disk: this.disk,
      clock: { nowMs: () => time.nowMs(), wallMs: () => time.wallMs() + this.wallOffsetMs },
      timers: time,
      log: SILENT_LOG,
      sources: [this.queues, this.streams],
      stores: [fake(this.store)],
      clients: this.clients,
      isSalvaging: () => this.isSalvaging,
      messageCount: () => this.messagesPerQueue,
      readiness: async () => this.readiness,
      nextSlice: async () => {},
    })
  }

  catchUp() {
    const { commands } = this.sites
    let outcome: ProposeOutcome | undefined
    for (let index = this.current.appliedIndex + 1; index <= commands.length; index += 1) {
      const proposal = { proposer: 'test', sequence: index, floor: index - 1, command: present(commands[index - 1]) }
      const applied = this.current.apply(index, proposal)
      for (const listener of this.listeners) listener(applied.events, index)
      outcome = applied.outcome
    }
    return outcome
  }

  // The rest is the node's `MetadataAccess`.

  get isLeader() {
    return this.sites.leader === this.id || this.isDeposed
  }

  get leaderId() {
    return this.sites.leader
  }

  status = () => ({ term: this.sites.term })
  markLog = () => true
  reachable = (id: string) => id === this.id || !(this.isCutOff || this.sites.node(id).isCutOff)
  mismatch = () => undefined
  vitals = (id: string) => ({ alarms: this.sites.node(id).alarms })
  handle = (name: string, handler: RequestHandler) => this.handlers.set(name, handler)
  onRestored = () => () => {}

  onEvents(listener: EventsListener) {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  barrier(done: (error?: Unavailable) => void) {
    this.sites.time.after(1, () => {
      if (this.isDeposed) return done({ kind: 'unavailable', text: 'deposed' })
      this.catchUp()
      done()
    })
  }

  propose(command: Command, done: ProposeDone) {
    this.sites.time.after(1, () => done(present(this.sites.commit(command))))
  }

  request(id: string, name: string, payload: Uint8Array, done: RequestDone) {
    const { time } = this.sites
    this.sites.requestCount += 1
    const respond = (answer: Result<Uint8Array, string>) => {
      time.after(this.delayMs, () => done(answer.ok ? ok(answer.value) : fail({ kind: 'refused', text: answer.error })))
    }
    time.after(1, () =>
      this.reachable(id) ? this.sites.node(id).handlers.get(name)(this.id, payload, respond) : respond(fail('cut off')),
    )
  }
}

/** `a` and `b` are the primary site, `a` is the Raft leader, and `s` is the standby. The queue `jobs` is on `b`. */
export class ScriptedSites {
  time = new ManualTime({ soonIsTimer: true })
  commands: Command[] = []
  leader = 'a'
  term = 1
  requestCount = 0
  a = new ScriptedNode('a', this)
  b = new ScriptedNode('b', this)
  s = new ScriptedNode('s', this)

  static async start({ hasStandby = true } = {}) {
    const sites = new ScriptedSites()
    const featureFlags = FEATURE_FLAG_NAMES
    sites.commit({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags })
    for (const id of [sites.a.id, sites.b.id]) {
      sites.commit(addMember(id))
      sites.commit(currentNodeUp(id, 1, id === 'b' ? [sites.a.id] : []))
    }
    sites.commit(declareQueue('jobs', { leader: sites.b.id }))
    if (hasStandby) {
      sites.commit(Object.assign(addMember(sites.s.id), { site: 'west', featureFlags }))
      sites.s.incarnation = present(sites.s.current.member(sites.s.id)).incarnation
    }

    for (const node of hasStandby ? [sites.a, sites.b, sites.s] : [sites.a, sites.b]) await node.start()
    return sites
  }

  node(id: string): ScriptedNode {
    return present([this.a, this.b, this.s].find((node) => node.id === id))
  }

  get record() {
    return this.a.current.sites
  }

  commit(command: Command) {
    this.commands.push(command)
    const outcomes = [this.a, this.b, this.s].filter((node) => !node.isLagging).map((node) => node.catchUp())
    return outcomes[0]
  }

  /** Lets time pass, and promises settle. */
  async run(ms: number, isDone = () => false) {
    for (let left = ms; left > 0 && !isDone(); left -= STEP_MS) {
      this.time.advance(Math.min(left, STEP_MS), isDone)
      await promisesSettled()
    }
  }

  /** Until `b` has marked `count` more times and the rounds have ended. */
  async rounds(count: number) {
    const wanted = this.b.queues.marks.length + count
    await this.run(count * 5_000, () => this.b.queues.marks.length >= wanted)
    await this.run(STEP_MS)
  }
}
