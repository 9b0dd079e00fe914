/**
 * The ports through which actions use a node. The server implements them. The process outlives the application, so metadata,
 * broker and peers are reached through `app()`, which is undefined while the application is not running.
 */

import type { Credentials, LoginError, Principal } from '@warren/auth'
import type { BackupService } from '@warren/backup'
import type {
  Discards,
  ExpiredArrivals,
  FutureStream,
  LeaderQueue,
  MessagePeek,
  MessageScan,
  ObservedQueue,
  PeerLatenessFacts,
  QueueConsumerFacts,
  QueueError,
  StreamDamageFacts,
} from '@warren/broker'
import type {
  ClusterStatus,
  ForgetError,
  MemberHealth,
  PartitionHandling,
  PromotionRequest,
  PromotionResult,
  ProposalFilter,
  Unavailable,
} from '@warren/cluster'
import type { Incarnation, NodeId, NodeName, QueueUid, Result, Scheduler, Timers } from '@warren/kernel'
import type {
  Command,
  CommandOk,
  DomainError,
  Json,
  MemberRole,
  Metadata,
  QueueRecord,
  QueueType,
  UserRecord,
} from '@warren/model'
import type { NodeMemory } from '@warren/resources'
import type { SavedMessages } from '@warren/salvage'
import type { Broker, RaisedVhostAlarm } from '@warren/session'
import type { CarriedReport, Dialer, FederationLinkStatus, ShovelStatus } from '@warren/shovel'
import type { Standby } from '@warren/standby'
import type { Jobs } from './jobs.ts'
import type { LastSizes } from './last-sizes.ts'
import type {
  LeaderQueueState,
  LeaderStatistics,
  ListenerSnapshot,
  NodeSnapshot,
  NodeTotals,
  NodeView,
  ScrapedFacts,
} from './node-reports.ts'
import type { TakenMessages } from './taken-messages.ts'

/** `expect` also accepts the new cookie, `use` switches to it, `settle` keeps only it, and `giveUp` only the old one. */
export type CookieStep = 'expect' | 'use' | 'settle' | 'giveUp'

export interface CookieControl {
  /** base64(md5(cookie)): lets operators compare secrets without showing them. */
  readonly hash: string
  /** Generates a cookie, encrypted for the other members. */
  invent(): string
  /** Returns the problem, or undefined on success. */
  take(step: CookieStep, sealed: string): string | undefined
}

/** `paused`: running, but fenced off by a partition; its listeners are closed. */
export type AppState = 'stopped' | 'booting' | 'running' | 'paused' | 'stopping'

export type StartRefusal =
  /** `remote` says that this node is not (or no longer) a member. */
  | { readonly kind: 'inconsistentCluster'; readonly remote: NodeName }
  /** A ram node found none of its disc nodes. */
  | { readonly kind: 'noDiscNodeReachable'; readonly tried: readonly NodeName[] }
  /** The cluster has a member of this blank node's name, and cannot replace it. */
  | {
      readonly kind: 'nameTaken'
      readonly thinks: NodeName
      readonly clusteredWith: NodeName
      readonly advice?: string
    }
  | { readonly kind: 'bootFailed'; readonly text: string }
  /** This node or its cluster runs on a copy of its data. Unlike `bootFailed`, the start is not repeated. */
  | { readonly kind: 'diverged'; readonly text: string }
  /** A stop was requested during the start. */
  | { readonly kind: 'stopped' }

export interface SavedOnDisk {
  readonly vhost: string
  /** A queue or a stream. */
  readonly queue: string
  readonly messages: number
  /** Defined for publishes without confirms that wait for this queue. `queue` is then only a description. */
  readonly waitsFor?: QueueUid
}

export type ResetRefusal =
  | { readonly kind: 'onlyDiscNode' }
  /** The node is clustered, but no other member responds. */
  | { readonly kind: 'noRunningClusterNodes' }
  | Unavailable

export type JoinOutcome = 'joined' | 'joinedAsStandby' | 'alreadyMember'

export type JoinRefusal =
  | { readonly kind: 'onlyDiscNode' }
  /** The seed's inter-node port does not answer, refuses the cookie, or belongs to another node. */
  | {
      readonly kind: 'unreachable'
      readonly host: string
      readonly port: number
      readonly reason: 'unknownHost' | 'refused' | 'noAnswer' | 'cookieMismatch' | 'otherNode'
    }
  /** The seed's process answers, but its application is stopped. */
  | { readonly kind: 'remoteNotRunning' }
  /** Only one of the two nodes lists the other as a member. */
  | {
      readonly kind: 'inconsistentCluster'
      readonly thinks: NodeName
      readonly clusteredWith: NodeName
      readonly advice?: string
    }
  | { readonly kind: 'incompatible'; readonly text: string }
  /** Enabled in the cluster, and unknown to this node's software. */
  | { readonly kind: 'featureFlagsMissing'; readonly missing: readonly string[] }
  /** The cluster cannot accept a node of this node's site. */
  | { readonly kind: 'siteRefused'; readonly text: string }
  | Unavailable

export type ChangeRoleRefusal =
  | { readonly kind: 'notClustered' }
  | { readonly kind: 'onlyDiscNode' }
  /** No other member responds. */
  | { readonly kind: 'noRunningClusterNodes' }
  /** The node left the cluster and could not rejoin. It is now a blank standalone node. */
  | { readonly kind: 'notTakenBack'; readonly reason: string }
  | Unavailable

export type UpdateContactsRefusal =
  /** The seed's cluster does not have this node. */
  { readonly kind: 'notMember' } | { readonly kind: 'seedNotRunning' } | Extract<JoinRefusal, { kind: 'unreachable' }>

export type ForceRefusal =
  /** A ram node, or a node that has not received the cluster's metadata yet. */
  | { readonly kind: 'noMetadata' }
  /** The node to forget is not a known member. */
  | { readonly kind: 'notMember' }
  | { readonly kind: 'ramNodeOrOthersRun' }
  /** A standby member, or a node of a former primary site that knows of a promotion. */
  | { readonly kind: 'needsPromotion' }

/** The clients of this node. */
export type ClientControl = Pick<
  Broker,
  | 'extension'
  | 'eachConnection'
  | 'eachChannel'
  | 'connectionsByWork'
  | 'listConsumers'
  | 'listExchangeCounts'
  | 'listLimitUsage'
  | 'listSessions'
  | 'listVhostUse'
  | 'closeConnection'
  | 'forEachUnacked'
  | 'listLateDeliveries'
  | 'listWaitingPublishes'
  | 'purgeWaitingPublishes'
  | 'refusalHistory'
>

export interface ShovelControl {
  list(): readonly ShovelStatus[]
  carried(): CarriedReport
  /** False if it runs on another node or not at all. */
  restart(vhost: string, name: string): boolean
}

export interface FederationControl {
  list(): readonly FederationLinkStatus[]
  /** False if it runs on another node or not at all. */
  restart(id: string): boolean
}

/** A node whose application is running. */
export interface Place {
  readonly node: NodeControl
  readonly app: AppControl
}

/** The running application. */
export interface AppControl {
  /** Identifies this start of the application, and is part of the process ids in lists. */
  readonly incarnation: Incarnation
  /** The local replica. */
  readonly metadata: Metadata
  /** The history of changes attributes this and `deleteQueue` to the `currentActor`, also if they fail. */
  propose(command: Command): Promise<Result<CommandOk, DomainError | Unavailable>>
  readonly changes: Pick<Broker['changes'], 'report'>
  /**
   * New instances of the filters that the configuration applies to each proposal, for use on a copy of the metadata.
   * `countsAllVhosts` means that a limit counts the queues or exchanges of the whole cluster.
   */
  proposalRules(): { readonly filters: readonly ProposalFilter[]; readonly countsAllVhosts: boolean }
  /** Resolves once everything committed before the call is applied here; without a leader it fails within 2 s. */
  barrier(): Promise<Result<void, Unavailable>>
  /** The members that this node cannot reach. */
  partitions(): readonly { readonly node: NodeName; readonly cannotReach: readonly NodeName[] }[]
  view(): NodeView
  /** Advice for the operator while there is no metadata quorum. */
  readonly quorumAdvice: string | undefined
  /** The faults of this node that its `health` does not show. */
  ownFaults(): Pick<ClusterStatus, 'isDeclaredDown' | 'diskFailure'>
  health(member: NodeId): MemberHealth
  peerLateness(): readonly PeerLatenessFacts[]
  /** The transport of `run-action.ts`: the other node responds with `answerPeer`. Fails after `timeoutMs`. */
  askPeer(id: NodeId, query: { readonly kind: string }, timeoutMs: number): Promise<Result<Json, Unavailable>>
  /** Removes a member whose application is stopped; durable queues that only it holds are deleted. */
  forgetMember(id: NodeId): Promise<Result<void, ForgetError>>

  /** True if the application runs as a standby member, which accepts no client. */
  readonly isStandby: boolean
  /** True after a switchover, until the Raft votes have moved to the new primary site. */
  readonly hasStandbyVoters: boolean
  /** When the sites or the phase of a switchover last changed, or else the start, in milliseconds since 1970. */
  readonly sitesChangedAtMs: number
  readonly standby: Pick<
    Standby,
    'status' | 'planSwitchover' | 'switchOver' | 'cancelSwitchover' | 'outcome' | 'isPaused'
  >
  readonly savedMessages: Pick<SavedMessages, 'list' | 'republish' | 'discard' | 'keptCount'>

  /**
   * Checks the password, and that the user may log in from that address. With `request`, the backends of the HTTP API
   * decide, and a proxied request is never local.
   */
  login(
    credentials: Credentials,
    peerHost: string,
    request?: { readonly isProxied: boolean },
  ): Promise<Result<Principal, LoginError>>
  /** The same without a password, for a user who has a session. */
  admit(user: string, peerHost: string, isProxied?: boolean): Result<UserRecord, LoginError>
  /** This node's gauges and counters. O(channels + queues in use). */
  totals(): NodeTotals
  scraped(): Promise<ScrapedFacts>
  /** Resets `totals().logins`. */
  forgetLogins(): void

  readonly clients: ClientControl
  readonly streams: Pick<
    Broker,
    'queue' | 'streamGroups' | 'decompress' | 'listStreamClients' | 'isBlocked' | 'counters'
  >
  /** The users that have logged in since the node started, with their last login in milliseconds since 1970. */
  lastLogins(): Iterable<readonly [user: string, atMs: number]>
  readonly memory: NodeMemory
  /** The vhosts that cause a shortage on this node. */
  vhostAlarms(): readonly RaisedVhostAlarm[]
  /** For opening sessions. Undefined while the node is paused. */
  readonly servingBroker:
    | Pick<Broker, 'connect' | 'services' | 'extension' | 'transactions' | 'turn' | 'directory'>
    | undefined
  /**
   * For maintenance: closes client connections with 320 and refuses new ones until `openToClients`. Returns the number
   * closed.
   */
  closeToClients(): number
  openToClients(): Promise<Result<void, Unavailable>>
  /** The number of commands that are waiting, with `--unless-all-stop`, until this node is safe to stop. */
  stopWaits: number
  /** Refuses new connections, and keeps the open ones. */
  suspendListeners(): void
  resumeListeners(): Promise<Result<void, Unavailable>>
  /** Undefined unless this node leads the queue. `contents` adds the statistics that scan every message. */
  queueStatistics(uid: QueueUid, contents: boolean): Promise<LeaderStatistics | undefined>

  /** A queue that this node leads. */
  ledQueue(uid: QueueUid): LeaderQueueState | undefined
  /** The led queues that are open or have messages, except dormant MQTT sessions. */
  ledQueues(): Iterable<LeaderQueueState>
  /** The numbers of this node's open queues, and of its dormant MQTT sessions that have messages. */
  queueActivity(): { readonly openCount: number; readonly dormantSessionBacklogs: number }
  /** The messages that queues have recently discarded on this node, by queue and cause. */
  discards(wallMs: number): readonly Discards[]
  /** The recent arrivals in each queue that this node leads, if all of them are expired messages. */
  expiredArrivals(wallMs: number): readonly ExpiredArrivals[]
  /** The damage in this node's stream replicas that no other replica has repaired. */
  streamDamage(): readonly StreamDamageFacts[]
  futureStreams(): readonly FutureStream[]
  /** The size of the further unroutable messages that this node can retain without `retain-dropped`; 0 if it drops all. */
  unroutableLimit(source: QueueRecord): number
  /** Compares memory and disk space with the current limits now, and blocks or unblocks publishers accordingly. */
  checkResources(): Promise<void>
  readonly jobs: Jobs
  readonly lastSizes: LastSizes
  readonly backup: BackupService
  /** For work on behalf of clients. These timers do not keep the process alive. */
  readonly timers: Timers
  /** The unsettled messages that were taken over HTTP on this node. */
  readonly taken: TakenMessages
  /** The shovels and links that run on this node. */
  readonly shovels: ShovelControl
  readonly federationLinks: FederationControl
  /** Connects to another broker as shovels do. */
  readonly dialer: Dialer
  /** Undefined unless this node leads the queue. It does not wake a dormant queue, as `leaderQueue` does. */
  observedQueue(uid: QueueUid): ObservedQueue | undefined
  leaderQueue(uid: QueueUid): LeaderQueue | undefined
  /** Peeks at the messages of a queue that this node leads. */
  messages(uid: QueueUid): MessagePeek | undefined
  /** Scans a queue that this node leads. Undefined if the queue is known to be empty. */
  scanMessages(record: QueueRecord): MessageScan | undefined

  /** The remaining methods work on any node, through the queue's handle. */
  queueConsumers(record: QueueRecord): Promise<Result<readonly QueueConsumerFacts[], QueueError>>
  /** Resolves to the number of ready messages that were deleted. */
  deleteQueue(
    record: QueueRecord,
    options: { readonly ifUnused: boolean; readonly ifEmpty: boolean },
  ): Promise<Result<number, QueueError>>
  purgeQueue(record: QueueRecord): Promise<Result<number, QueueError>>
}

/** The part of the application that removes members. */
export type MembershipControl = Pick<AppControl, 'metadata' | 'barrier' | 'forgetMember'> &
  Partial<Pick<AppControl, 'standby'>>

/** The process. Calls may be concurrent; the node serialises changes of its state. */
export interface NodeControl {
  readonly name: NodeName
  /** Changes at reset. */
  readonly id: NodeId
  readonly appState: AppState
  /** The node has not formed or joined a cluster since it was created or reset. */
  readonly isBlank: boolean
  /** The other members, as last seen. */
  readonly otherMembers: readonly NodeName[]
  readonly storedMembership: StoredMembership
  /** Records that another node, named with its port, has asked for this node's membership. */
  noteFormationCaller(caller: string): void
  /** Describes what the current start waits for, if anything. A running node that waits accepts no clients yet. */
  readonly awaited: string | undefined
  /** Set while another node of this node's group cannot serve its share of the clients. */
  readonly groupProblem?: string | undefined
  /** Undefined unless `appState` is `running` or `paused`. */
  app(): AppControl | undefined
  /** Defined while the start waits for other members, in order to enable the required feature flags. */
  upgrading?(): MembershipControl | undefined

  /** Idempotent; resolves when the listeners accept. */
  startApp(): Promise<Result<void, StartRefusal>>
  /** Idempotent; clients get 320 `CONNECTION_FORCED - broker forced connection closure with reason 'shutdown'`. */
  stopApp(): Promise<void>
  /** Application stopped. Leaves the cluster and wipes the data. */
  reset(): Promise<Result<void, ResetRefusal>>
  /** Application stopped. Wipes the data without informing the other members, which still list this node. */
  forceReset(): Promise<void>
  /**
   * The metadata as this node last knew it, for naming the queues that a reset or a forced start deletes. Undefined if the
   * node has none, or cannot read it.
   */
  lastMetadata(): Promise<Metadata | undefined>
  /** The messages that wait in this node's files for republishing. Empty unless the application is stopped. */
  savedOnDisk(): Promise<readonly SavedOnDisk[]>
  /**
   * Why a join must not discard this standalone node's data. Undefined if the node has no message, and no durable
   * object besides those of `load_definitions`.
   */
  whyDataIsKept(): Promise<string | undefined>
  /** Application stopped. Leaves the cluster, wipes the data and joins again. */
  changeRole(role: MemberRole): Promise<Result<'changed' | 'same', ChangeRoleRefusal>>
  /** Application stopped. Wipes this node, then makes it a member. `seed` may end in `:port` (its inter-node port). */
  joinCluster(seed: NodeName, role: MemberRole): Promise<Result<JoinOutcome, JoinRefusal>>
  /** Application stopped. Adopts the member list of `seed`, which may end in `:port`. */
  updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>>
  /**
   * Application not running. The next start, or the one that waits, proceeds without the other members; `forget` is removed
   * with it.
   */
  forceBoot(forget?: NodeName): Promise<Result<void, ForceRefusal>>
  /**
   * Promotes this node's standby site by force, or reports what that would do. It also works while the application
   * starts. The application restarts during the call, which takes at most about 50 s.
   */
  promoteSite(request: PromotionRequest): Promise<PromotionResult>
  /** Ends the process once open control calls have been answered. The application must be stopped. */
  stop(): void
  /** Resolves to the state as soon as it is `running`, or after `timeoutMs`. */
  awaitRunning(timeoutMs: number): Promise<AppState>

  /** Shares the node's thread. It outlives the application. */
  readonly scheduler: Scheduler
  readonly settings: NodeSettings
  snapshot(): NodeSnapshot
  /** Whether a connection to that listener of this node is accepted. */
  connects(listener: ListenerSnapshot): Promise<boolean>
  readonly cookie: CookieControl
  /** The effective configuration by key; without secrets. */
  environment(): { readonly [key: string]: Json }
  /** base64(salt + sha256(salt + utf8 password)) with 4 random salt bytes. */
  hashPassword(password: string): string
  verifyPassword(storedHash: string, password: string): boolean
  /** Whether this is a hash of `default_pass`. */
  isDefaultPassword(storedHash: string): boolean
}

/** A fraction of the machine's memory. */
type MemoryShare = { readonly kind: 'relative'; readonly factor: number }
export type Amount = MemoryShare | { readonly kind: 'absolute'; readonly bytes: number }

export type LogLevelName = 'debug' | 'info' | 'warn' | 'error' | 'silent'

/** The protocol plugins of one node. */
export interface PluginControl {
  readonly enabled: readonly string[]
  /** The plugins of any kind that were enabled by name, as in `enabled_plugins`. */
  readonly listed: readonly string[]
  /** Adds plugins that are always on to `listed`. Returns a warning if the file cannot be written. */
  listBuiltIn(names: readonly string[]): readonly string[]
  /** Opens and closes their listeners, and stores the change. Resolves to warnings, or to the reason for the refusal. */
  change(enable: readonly string[], disable: readonly string[]): Promise<Result<readonly string[], string>>
}

/** The settings that can change while a node runs. A change lasts until the process ends. */
export interface NodeSettings {
  /** Unlike the other settings, these changes outlast the process. */
  readonly plugins: PluginControl
  /** The limit on the cluster's vhosts, checked when one is added through this node. Undefined means no limit. */
  readonly vhostsMax: number | undefined
  /** For queues that are declared without a type in a vhost that has no default of its own. */
  readonly defaultQueueType: QueueType
  /** The most partitions of a super stream that is created or grown through this node. */
  readonly superStreamPartitionsMax: number
  /** As configured, so it can be `auto`. */
  readonly partitionHandling: PartitionHandling
  /** Why `credential_validator` refuses a new password; undefined if it accepts it. */
  passwordProblem(password: string): string | undefined
  /** Publishers are blocked while resident memory is above this amount. */
  setMemoryLimit(amount: Amount): void
  /** Publishers are blocked while free disk space is below this amount. */
  setDiskFreeLimit(amount: Amount): void
  /** Log scopes that have their own level keep it. */
  setLogLevel(level: LogLevelName): void
  /** Runs a full garbage collection, which pauses the node for a few hundred milliseconds. */
  collectGarbage(): void
  /** The last lines of the log, oldest first, from a bounded buffer. */
  logTail(lines: number): readonly string[]
  /** Calls `listener` with each new log line. Returns a function that unsubscribes. */
  onLogLine(listener: (line: string) => void): () => void
}

/** The part of its cluster's membership that a node knows even while its application is stopped. */
export type StoredMembership = {
  /** The other members, as last seen. */
  readonly contacts: readonly { readonly id: NodeId; readonly name: NodeName }[]
  /** The wall time at which peer discovery made the node form a cluster. Absent once another node has joined it. */
  readonly formedAtMs?: number
  /** If peer discovery has formed the cluster: the time, and the names of its present and former members. */
  readonly founding?: {
    readonly atMs: number
    readonly members: readonly NodeName[]
    /** The hash of the definitions that the founder had under its former name (IMAGE-3). */
    readonly imageHash?: string
  }
  /** The founding is so long ago that the cluster gives way only to a running one. */
  readonly isEstablished?: boolean
}
