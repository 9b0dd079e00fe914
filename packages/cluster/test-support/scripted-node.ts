/**
 * A real `ClusterHost` over a scripted replica and scripted peers, for testing one decision without a cluster. By
 * default the node is `a`, and it leads the running disc nodes `a`, `b` and `c`. They are at index 10 of term 2, in
 * lineage 5, which began at index 4. `a` reaches both peers, and their heartbeats list no reachable nodes.
 */

import { type Fake, fake, ManualTime } from '@warren/fakes'
import { fail, type LogFields, type NodeId, ok, present, type Result, SILENT_LOG } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, type MemberRecord, type Metadata } from '@warren/model'
import type { ConfigurationChange, RaftNode } from '@warren/raft'
import { vi } from 'vitest'
import type { MetadataReplica } from '../src/consensus/metadata-replica.ts'
import { makeClusterHost } from '../src/host/cluster-host.ts'
import type { PeerVitals } from '../src/interfaces/control.ts'
import type { ProposeDone, RequestHandler } from '../src/interfaces/metadata-access.ts'
import { DEFAULT_CLUSTER_SETTINGS } from '../src/interfaces/metadata-access.ts'
import type { PeerWatch } from '../src/peers/peer-watch.ts'
import { PromotionCount } from '../src/peers/promotion-count.ts'
import { encodeJson, type RequestType } from '../src/protocol/request-type.ts'

export const UNAVAILABLE = fail({ kind: 'unavailable', text: 'no majority' })
export const CHANGED = ok({ changed: true })

/** The state of a peer that has missed its heartbeats. */
export const DOWN = { isUp: false }
export const FULL = { alarms: ['diskFull'] }
export const STANDBY = { isStandby: true, running: false, site: 'west' }

export const FOLLOWER = { raft: { role: 'follower', leader: 'b' } }
export const LEADERLESS = { raft: { role: 'follower', leader: undefined } }
export const ISOLATED = { ...LEADERLESS, peers: { b: DOWN, c: DOWN } }
export const NO_FLAGS = { metadata: { featureFlags: new Set() } }
export const OUTRANKED = { knownPromotions: 1 }
export const APPLYING_MEMBERS = { raft: { configurationIndex: 10 }, replica: { appliedIndex: 9 } }

/** Each letter is a node. */
export function voters(ids: string, learners = '') {
  return { raft: { configuration: { voters: [...ids], learners: [...learners] } } }
}

export function peerOf(id: string) {
  return { id, name: `rabbit@${id}`, host: id, clusterPort: 25_672 }
}

/** `matching` returns the fields of the lines that contain a text. */
export function recordedLog() {
  const lines: { text: string; fields: LogFields }[] = []
  const record = (text: string, fields = {}) => lines.push({ text, fields })
  const matching = (part: string) => lines.filter(({ text }) => text.includes(part)).map(({ fields }) => fields)
  const log = { ...SILENT_LOG, info: record, warn: record, error: record, scope: () => log, lines, matching }
  return log
}

const MEMBER = {
  role: 'disc',
  running: true,
  mayReturn: false,
  isStandby: false,
  incarnation: 1,
  returns: 0,
  site: 'default',
}
const VITALS = { lineage: 5, generation: 1, isRunning: true, reachableNodes: [], connections: 0, alarms: [] }
const PEER = { ...VITALS, isUp: true, incarnation: 1, isActive: true, matchIndex: 10, appliedIndex: 10 }

type Named = { readonly name: string }
type Peer = Fake<PeerVitals> &
  Pick<typeof PEER, 'isUp' | 'incarnation' | 'isActive' | 'matchIndex' | 'appliedIndex'> & {
    alarms: PeerVitals['alarms']
    isLeased?: boolean
    isGone?: boolean
    isRefusing?: boolean
    isOfOtherVersion?: boolean
    mismatch?: ReturnType<PeerWatch['mismatch']>
  }
type RecordChanges = Record<string, object | null>
type Part = 'self' | 'vitals' | 'facts' | 'raft' | 'metadata' | 'replica' | 'watch'

interface Change extends Partial<Record<Part | 'sites', object>> {
  readonly members?: RecordChanges
  readonly peers?: RecordChanges
  readonly knownPromotions?: number
}

interface SentRequest extends Named {
  readonly to: string
  readonly question: unknown
  done(response: Result<unknown, unknown>): void
  /** Gives an answer the form that the port of the request returns. */
  wrap(payload: Uint8Array, from: object): unknown
}

export class ScriptedNode {
  readonly host: ReturnType<typeof makeClusterHost>
  time = new ManualTime({ startMs: 100_000, soonIsTimer: true })
  log = recordedLog()
  self = { ...peerOf('a'), role: 'disc' as const, incarnation: 1 }
  vitals = { ...VITALS, reachableNodes: ['b', 'c'] }
  members: Record<string, MemberRecord> = {}
  peers: Record<string, Peer> = {}
  /** Facts that other parts of the service report. */
  facts = { isYielding: false, isPartitioned: false, acceptsChanges: true, stopping: [] as string[] }
  proposals: { command: Command; done: ProposeDone }[] = []
  voterChanges: ConfigurationChange[] = []
  barriers: Parameters<MetadataReplica['barrier']>[0][] = []
  #requests: SentRequest[] = []
  #handlers = new Map<string, RequestHandler>()

  raft: Fake<RaftNode> = {
    id: 'a',
    role: 'leader',
    leader: 'a',
    term: 2,
    lastIndex: 10,
    commitIndex: 10,
    configurationIndex: 3,
    configuration: { voters: ['a', 'b', 'c'], learners: [] },
    termAt: () => 2,
    progress: (id: string) => (this.raft.role === 'leader' ? this.peers[id] : undefined),
    transferLeadership: vi.fn(),
  }

  metadata: Fake<Metadata> = {
    lineage: 5,
    lineages: [{ lineage: 5, since: 4 }],
    appliedIndex: 10,
    forgottenUpTo: 0,
    featureFlags: new Set(FEATURE_FLAG_NAMES),
    sites: { primary: 'default', promotions: 0, assignedAt: 1 },
    recentChanges: { count: 0, since: 1 },
    member: (id: string) => this.members[id],
    allMembers: () => Object.values(this.members),
    members: () => Object.values(this.members).filter(({ isStandby }) => !isStandby),
    standbyMembers: () => Object.values(this.members).filter(({ isStandby }) => isStandby),
    queues: () => [],
    dryRun: () => [],
    queuesNotAlone: () => this.metadata.queues?.() ?? [],
    includes: ({ lineage }) => lineage === 0 || lineage === this.metadata.lineage,
    parameter: () => undefined,
    joinOf: () => undefined,
    recentJoinOf: () => undefined,
  }

  replica: Fake<MetadataReplica> = {
    node: this.raft,
    metadata: this.metadata,
    lineage: 5,
    appliedIndex: 10,
    isWhole: true,
    visibility: {
      isLeased: (id: string) => this.peers[id]?.isLeased === true,
      appliedBy: (id: string) => present(this.peers[id]).appliedIndex,
    },
    propose: (command, done) => this.proposals.push({ command, done }),
    proposeConfiguration: (change, command, done) => {
      if (this.facts.acceptsChanges) this.replica.propose?.(command, done)
      return this.replica.changeVoters?.(change) === true
    },
    changeVoters: (change) => {
      if (this.facts.acceptsChanges) this.voterChanges.push(change)
      return this.facts.acceptsChanges
    },
    followLineage: (lineage) => this.set({ replica: { lineage } }),
    barrier: (done) => this.barriers.push(done),
    wake: vi.fn(),
  }

  watch: Fake<PeerWatch> = {
    requests: {
      handle: (name: string, handler) => this.#handlers.set(name, handler),
      request: (to: string, name: string, payload, done) =>
        this.#record(to, { name, payload }, done, (bytes: Uint8Array) => bytes),
    },
    settings: { mayPeerStartLineage: false },
    exits: { hasEnded: (id: string) => this.peers[id]?.isGone === true },
    detector: {
      isStalled: () => false,
      isUp: (id: string) => this.peers[id]?.isUp === true,
      isSuspected: (id: string) => this.peers[id]?.isUp === false,
      isGone: (id: string) => this.peers[id]?.isGone === true,
      isRefusing: (id: string) => this.peers[id]?.isRefusing === true,
      incarnation: (id: string) => this.peers[id]?.incarnation ?? 0,
    },
    peers: () => Object.keys(this.peers).map(peerOf),
    vitals: (id: string) => (this.peers[id]?.isUp ? this.peers[id] : undefined),
    isReachable: (id) => id === 'a' || this.watch.vitals?.(id)?.lineage === this.replica.lineage,
    isOfOtherVersion: (id: string) => this.peers[id]?.isOfOtherVersion === true,
    mismatch: (id: string) => this.peers[id]?.mismatch,
    learned: vi.fn(),
    beat: vi.fn(),
  }

  constructor(...changes: Change[]) {
    const { self, time, log, replica, watch, facts, metadata } = this
    this.host = makeClusterHost(
      fake({
        self,
        log,
        replica,
        watch,
        clock: time,
        timers: time,
        random: { below: (count) => count - 1 },
        lanes: {
          watchExits: vi.fn(),
          ask: (peer, question, done) =>
            this.#record('id' in peer ? String(peer.id) : peer.host, question, done, (payload, from) => ({
              payload,
              from,
            })),
        },
        promotions: new PromotionCount(
          fake({
            stored: {},
            lineage: () => present(replica.lineage),
            metadata: () => metadata,
            onOutranked() {},
          }),
        ),
        ownVitals: () => this.vitals,
        isDiskFull: (id) => [...((id === 'a' ? this.vitals : watch.vitals?.(id))?.alarms ?? [])].includes('diskFull'),
        isStopping: (id) => facts.stopping.includes(id),
        isYielding: () => facts.isYielding,
        isPartitioned: () => facts.isPartitioned,
        isSeparate: () => false,
        startOwnLineage: vi.fn(),
        promoteSite: vi.fn(),
      }),
    )
    this.set({ members: { a: {}, b: {}, c: {} }, peers: { b: {}, c: {} } }, ...changes)
  }

  get commands() {
    return this.proposals.map(({ command }) => command)
  }

  /** Overwrites fields of the node's parts. A member or peer is added if it is unknown, and removed by `null`. */
  set(...changes: Change[]) {
    for (const { members = {}, peers = {}, sites, knownPromotions, ...parts } of changes) {
      update(this.members, members, MEMBER)
      update(this.peers, peers, PEER)
      Object.assign(present(this.metadata.sites), sites)
      for (const [part, fields] of Object.entries(parts)) Object.assign(this[part as Part], fields)
      this.host.promotions.learn({ knownPromotions })
    }
  }

  /** Lets time pass, and returns the new time. */
  after(ms: number) {
    this.time.advance(ms)
    return this.time.nowMs()
  }

  /** The unanswered requests of a type. */
  pending({ name }: Named) {
    return this.#requests.filter((request) => request.name === name)
  }

  /** The nodes to which those requests were sent. */
  asked(type: Named) {
    return this.pending(type).map(({ to }) => to)
  }

  /** Answers the oldest request of a type, optionally as another node. Without a value, the request times out. */
  answer(type: Named, value: unknown, from?: string | ReturnType<typeof peerOf>) {
    const { wrap, to } = present(this.pending(type)[0])
    const sender = typeof from === 'object' ? from : peerOf(from ?? to)
    if (value === undefined) this.respond(type, fail({ kind: 'timeout', text: 'no response' }))
    else this.respond(type, ok(wrap(encodeJson(value), sender)))
  }

  respond(type: Named, response: Result<unknown, unknown>) {
    const request = present(this.pending(type)[0])
    this.#requests.splice(this.#requests.indexOf(request), 1)
    request.done(response)
  }

  /** Delivers a peer's request. Returns a list to which the response is added, as `{ error }` if it is a refusal. */
  receive<Question>(type: RequestType<Question, unknown>, question: Question, from = 'b') {
    const responses: unknown[] = []
    present(this.#handlers.get(type.name))(from as NodeId, type.question.encode(question), (response) => {
      responses.push(response.ok ? parse(response.value) : { error: response.error })
    })
    return responses
  }

  #record(
    to: string,
    { name, payload }: Named & { payload: Uint8Array },
    done: SentRequest['done'],
    wrap: SentRequest['wrap'],
  ) {
    return this.#requests.push({ to, name, question: parse(payload), done, wrap })
  }
}

function parse(bytes: Uint8Array) {
  return bytes.length === 0 ? undefined : JSON.parse(Buffer.from(bytes).toString())
}

function update(records: Record<string, object>, changes: RecordChanges, defaults: object) {
  for (const [id, fields] of Object.entries(changes)) {
    if (fields === null) delete records[id]
    else records[id] = { ...peerOf(id), ...defaults, ...records[id], ...fields }
  }
}

/** The fields of a heartbeat from a peer with the default settings. */
export const HEARTBEAT_SETTINGS = {
  settings: {
    configuredMs: DEFAULT_CLUSTER_SETTINGS.heartbeatMs,
    intervalMs: DEFAULT_CLUSTER_SETTINGS.heartbeatMs,
    leasesLeftMs: 0,
    startsLineages: false,
    peerStartsLineages: false,
  },
  clock: { wallMs: 0, nowMs: 0 },
}
