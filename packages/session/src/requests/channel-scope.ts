/**
 * Runs the requests of one channel, one at a time. A request either completes at once, or calls `begin`, starts an
 * asynchronous operation, and continues in `finish`. Publishes and settlements use the scope only to wait or to fail.
 *
 * REQUEST-1 "Not found" and "access refused" are never reported from the local metadata alone, and no message is
 * dropped or returned for lack of a queue: the request runs once more after a read barrier. So an object declared on
 * one node exists on all others. If the cluster cannot confirm an absence, a request that depends on it is refused.
 * REQUEST-2 A queue leader that the cluster considers running but that does not respond is retried for a few seconds.
 * REQUEST-3 A permission that an authentication backend has not been asked about is requested, and the request runs
 * again.
 * REQUEST-4 A request or publish that finds its connection's share of the turn used up makes the channel busy, and runs
 * when the scheduler gives the connection a turn. So no protocol needs code of its own to share the node's thread.
 * REQUEST-5 A declaration that finds its transient queue down waits until the queue has returned or has been deleted.
 */

import { type Principal, SETTLE_ROUNDS_MAX } from '@warren/auth'
import type { RouteCache } from '@warren/broker'
import type { ProposeOutcome } from '@warren/cluster'
import {
  assert,
  type Cause,
  type RefusalOutcome,
  type RefusedClient,
  type RefusedMessage,
  type RefusedQueue,
  type Result,
  type Scheduler,
  type UserName,
  type VhostName,
  WORK,
  type WorkSource,
} from '@warren/kernel'
import { type Actor, type ChangeSubject, type Command, type CommandOk, SERVER_NAMED_PREFIX } from '@warren/model'
import type { Account, FlowGate, Lease } from '@warren/resources'
import { ChannelTap } from '../events/channel-tap.ts'
import type { BrokerContext } from '../node/broker-context.ts'
import type { ProtocolCounters } from '../node/broker-counters.ts'
import type { CheckedMessage } from '../node/direct-replies.ts'
import { randomName } from '../node/random-name.ts'
import { Refusal, type SessionError, sessionErrorOf } from '../node/session-error.ts'
import type { Backpressure } from '../transport/outbox.ts'
import type { GrantedCommand, Grants } from './grants.ts'
import type { Holdings } from './holdings.ts'
import type { RateThrottle } from './rate-throttle.ts'
import { UsedLanes } from './used-lanes.ts'

/** A little longer than failure detection takes; after that the queue is marked down and the error is certain. */
const LEADER_WAIT_MS = 3_000
const LEADER_RETRY_MS = 100
/** These commands succeed when their object does not exist. */
const REMOVALS: ReadonlySet<Command['kind']> = new Set(['unbind', 'deleteExchange'])
type ErrorKinds = ReadonlySet<SessionError['kind']>
const ABSENCES: ErrorKinds = new Set(['notFound', 'homeNodeDown', 'leaderDown', 'timedOut'])
const DENIALS: ErrorKinds = new Set([
  'accessRefused',
  'topicAccessRefused',
  'defaultExchange',
  'reservedPrefix',
  'systemExchange',
  'internalExchange',
  'exclusiveUse',
])

/** The protocol's side of a channel. Any method may be called during a request. */
export interface ChannelSink {
  /** Replaces the connection's backpressure, for a protocol with a window per channel. See `outputDrained`. */
  readonly output?: Backpressure
  /** The channel is no longer busy and accepts the next request. */
  ready(): void
  /** The current request failed, and its `done` is not called. The channel remains usable. */
  refused(error: SessionError): void
  /** The session has aborted the channel, for example after a delivery timeout. The protocol still has to release it. */
  aborted(error: SessionError): void
  /**
   * A mandatory message reached no queue. This precedes its confirm. `seqNo` is 0 without confirms. The content is valid
   * only during the call.
   */
  returned(seqNo: number, source: Buffer, start: number, end: number): void
}

export interface ChannelHost {
  readonly serial: number
  readonly name: string
  /** Identifies the owner of exclusive queues; unique across nodes and incarnations. */
  readonly ownerId: string
  readonly user: UserName
  readonly principal: Principal
  readonly grants: Grants
  readonly holdings: Holdings
  /** Those of the channels that have ended without waiting for them. */
  readonly usedLanes: UsedLanes
  readonly vhost: VhostName
  readonly routes: RouteCache
  readonly output: Backpressure
  readonly account: Account
  readonly work: WorkSource
  readonly counters: ProtocolCounters
  readonly throttle: RateThrottle
  /** False for a protocol with `isExemptFromChannelRules`. */
  readonly hasChannelRules: boolean
  readonly isClosed: boolean
  /** The connection has ended without the protocol's close, for example because its client has crashed. */
  readonly isLost?: boolean
  /** The client is a shovel or a federation link: see `FORWARDER_PROPERTY`. */
  readonly isForwarder?: boolean
  holdsPublishes(): boolean
  whenAlarmsEnd(action: () => void, bytes?: number): void
  lease(use: 'input' | 'transaction'): Lease
  holdBytes(lease: Lease, bytes: number): SessionError | undefined
  takeSubscription(bytes: number): Result<Lease, SessionError>
  waitAtGate(gate: FlowGate): void
  ownsQueue(): void
  /** For a client that cannot be served any more, because only a closed connection starts its recovery. */
  closeConnection(reason: string, cause: Cause): void
  /** As in `ClientConnection`. */
  readonly identity: RefusedClient
  /** The client, as the history of changes names it. */
  readonly actor: Actor
  readonly lastNackCause: Cause
  record(
    cause: Cause,
    outcome: Exclude<RefusalOutcome, 'close'>,
    detail?: string,
    queue?: RefusedQueue,
    message?: RefusedMessage,
  ): void
}

type AskedChange = Omit<ChangeSubject, 'vhost'>

export class ChannelScope {
  readonly broker: BrokerContext
  readonly scheduler: Scheduler
  readonly host: ChannelHost
  readonly sink: ChannelSink
  readonly tap: ChannelTap
  readonly usedLanes = new UsedLanes()
  /** Unique among the connections and channels of this node's incarnation. */
  readonly serial: number
  readonly number: number
  readonly name: string
  isOpen = true
  isBusy = false
  /** The channel is busy because of `awaitTurn`. */
  awaitsTurn = false
  /** How many waits have ended, which shows that a busy channel makes progress. */
  finishedWaits = 0
  /** Why the last `refresh` could not confirm an absence: no quorum, or a partition. Undefined if it could. */
  doubt: string | undefined = undefined
  /** The channel has published without a confirm, so messages of its own may be waiting for their queues. */
  mayHaveWaiting = false
  /** Runs the current request from its beginning. */
  #run: (() => void) | undefined = undefined
  /** False once the metadata has been refreshed for the current request. */
  #mayBeStale = false
  #leaderDeadlineMs: number | undefined = undefined
  #isWaitNeeded: (() => boolean) | undefined = undefined
  #settleRounds = 0
  /** The change that the current request asks for, until it has succeeded. */
  #asked: AskedChange | undefined = undefined
  #generatedName: string | undefined = undefined
  /** Defined while `awaitTurn` waits at a gate, which would keep the message of a closed channel in memory. */
  #leaveGate: (() => void) | undefined = undefined

  constructor(broker: BrokerContext, host: ChannelHost, number: number, sink: ChannelSink) {
    this.broker = broker
    this.scheduler = broker.turn.scheduler
    this.host = host
    this.sink = sink
    this.tap = new ChannelTap(broker.firehose, host, number)
    this.serial = broker.nextSerial()
    this.number = number
    this.name = `${host.name} (${number})`
  }

  /** `run` may be called several times, and throws a `Refusal` to fail. */
  request(run: () => void, asked?: AskedChange): void {
    const mayRun = this.mayRun()
    this.#prepare(run)
    this.#asked = asked
    if (mayRun) this.#attempt(run)
    else this.awaitTurn(run)
  }

  /** As `request`. If the request is refused before `run` has called its `done`, the history records that for `asked`. */
  requestChange<Values extends unknown[]>(
    asked: AskedChange | undefined,
    run: (done: (...values: Values) => void) => void,
    done: (...values: Values) => void,
  ): void {
    const succeeded = (...values: Values): void => {
      this.#asked = undefined
      done(...values)
    }
    this.request(() => run(succeeded), asked)
  }

  /** As `request`, but it never waits for a turn, because protocols rely on it beginning during the call. */
  requestNow(run: () => void): void {
    this.#prepare(run)
    this.#attempt(run)
  }

  /** Hot. False if the next step has to `awaitTurn` (REQUEST-4). */
  mayRun(): boolean {
    return this.scheduler.mayRun(this.host.work)
  }

  /**
   * Makes the channel busy, and runs `action` in the connection's next turn after `gate` has opened. `action` holds
   * `heldBytes` of `use`.
   */
  awaitTurn(action: () => void, heldBytes = 0, gate?: FlowGate, use: 'input' | 'transit' = 'input'): void {
    const { account, work } = this.host
    this.begin()
    this.awaitsTurn = true
    const lease = account.lease(use)
    lease.resize(heldBytes)
    const task = (): void => {
      this.awaitsTurn = false
      lease.release()
      this.finish(action)
    }

    if (gate?.isShut !== true) {
      this.scheduler.defer(work, task)
      return
    }

    const waiter = {
      gateOpened: (): void => {
        this.#leaveGate = undefined
        this.scheduler.defer(work, task)
      },
    }
    this.#leaveGate = () => {
      gate.forget(waiter)
      lease.release()
    }
    gate.wait(waiter)
  }

  #prepare(run: () => void): void {
    assert(this.isOpen && !this.isBusy, 'a request needs an open, idle channel')
    this.scheduler.charge(WORK.request)
    this.doubt = undefined
    this.#run = run
    this.#asked = undefined
    this.#mayBeStale = true
    this.#leaderDeadlineMs = undefined
    this.#isWaitNeeded = undefined
    this.#settleRounds = 0
    this.#generatedName = undefined
  }

  /** REQUEST-5. If the current request finds its queue down, it runs again once `isWaitNeeded` is false. */
  waitWhile(isWaitNeeded: () => boolean): void {
    this.#isWaitNeeded = isWaitNeeded
  }

  /**
   * The name of a server-named queue. It is the same in every run of the request, so a backend is asked once
   * (REQUEST-3).
   */
  generatedQueueName(prefix = SERVER_NAMED_PREFIX): string {
    this.#generatedName ??= randomName(prefix, this.broker.secrets)
    return this.#generatedName
  }

  /** Sends a direct reply. The connection is not read while a large one waits for its node (REPLY-3, TRANSIT-1). */
  sendReply(names: readonly string[], message: CheckedMessage): void {
    const { broker, host } = this
    const gates = broker.replies.deliver(names, message)
    if (gates.length === 0) return
    for (const gate of gates) host.waitAtGate(gate)
    broker.dispatcher.transit.chargeForAll(gates, host.vhost, message.recordBytes)
  }

  begin(): void {
    this.isBusy = true
  }

  /** Ends the wait and runs `action`. If the channel has closed meanwhile, `abandoned` runs instead. */
  finish(action: () => void, abandoned?: () => void): void {
    if (!this.isOpen) {
      abandoned?.()
      return
    }
    this.isBusy = false
    this.finishedWaits += 1
    this.scheduler.runAs(this.host.work, () => {
      this.#attempt(action)
      if (!this.isBusy) this.sink.ready()
    })
  }

  /** Retries the request that threw, or reports its error once that is certain. */
  failed(thrown: unknown): void {
    const error = sessionErrorOf(thrown)
    const run = this.#run
    const { permissions } = this.host.principal
    const maySettle = permissions?.isUnsettled === true && this.#settleRounds < SETTLE_ROUNDS_MAX
    if (run !== undefined && ABSENCES.has(error.kind) && this.#isWaitNeeded?.() === true) {
      this.#awaitQueue(run, error)
    } else if (error.kind === 'leaderDown' && error.queue.state !== 'down') {
      this.#awaitLeader(error)
    } else if (run !== undefined && DENIALS.has(error.kind) && maySettle) {
      this.#settleRounds += 1
      this.begin()
      permissions.settle(() => this.finish(run))
    } else if (run !== undefined && this.#mayBeStale && (ABSENCES.has(error.kind) || DENIALS.has(error.kind))) {
      this.refresh(run) // The local metadata may be stale, so the request runs again after a read barrier.
    } else if (this.doubt !== undefined && ABSENCES.has(error.kind)) {
      this.#refuse({ kind: 'unverified', error, reason: this.doubt })
    } else this.#refuse(error)
  }

  /**
   * Applies the command that `authorize` returns: it is proposed unless a read barrier shows that it changes nothing. The
   * required permissions depend on the metadata, so `authorize` runs again after the barrier. `subject` names the
   * command's object in a timeout error.
   */
  change(
    authorize: () => GrantedCommand,
    subject: string,
    done: (outcome: CommandOk) => void,
    abandoned?: () => void,
  ): void {
    const command = authorize()
    const service = this.broker.metadata
    const known = service.current.evaluate(command)
    if (known === undefined) {
      this.#mayBeStale = false // The outcome of a proposal is current.
      this.begin()
      const proposed = (outcome: ProposeOutcome): void => this.finish(() => done(accepted(outcome, subject)), abandoned)
      service.propose(command, proposed, { actor: this.host.actor })
    } else if (this.#mayBeStale) {
      this.refresh(() => this.change(authorize, subject, done, abandoned))
    } else if (this.doubt !== undefined && REMOVALS.has(command.kind)) {
      throw new Refusal({ kind: 'timedOut', subject, reason: this.doubt })
    } else this.whenVisible(subject, () => done(accepted(known, subject)), abandoned)
  }

  /** Runs `action` after a read barrier. Without a quorum it runs on the local metadata, with `doubt` set. */
  refresh(action: () => void): void {
    this.#mayBeStale = false
    this.begin()
    this.broker.metadata.confirmAbsence((error) => {
      this.doubt = error?.text
      const { permissions } = this.host.principal
      if (permissions === undefined) this.finish(action)
      else permissions.settle(() => this.finish(action))
    })
  }

  /** Runs `action` once every node that serves clients has caught up with this node's metadata. */
  whenVisible(subject: string, action: () => void, abandoned?: () => void): void {
    this.begin()
    this.broker.metadata.whenVisible((error) => {
      this.finish(() => {
        if (error !== undefined) throw new Refusal({ kind: 'timedOut', subject, reason: error.text })
        action()
      }, abandoned)
    })
  }

  close(): void {
    this.isOpen = false
    this.isBusy = false
    this.#run = undefined
    this.#leaveGate?.()
    this.#leaveGate = undefined
  }

  #attempt(action: () => void): void {
    try {
      action()
    } catch (thrown) {
      this.failed(thrown)
    }
    if (!this.isBusy) this.#run = undefined
  }

  #refuse(error: SessionError): void {
    this.isBusy = false
    this.#run = undefined
    if (this.#asked !== undefined) {
      const { vhost, actor } = this.host
      this.broker.changes.report({ ...this.#asked, vhost }, { actor }, error.kind)
      this.#asked = undefined
    }
    this.sink.refused(error)
  }

  /** REQUEST-5. Without a quorum no node returns or is declared down, so the wait then ends as in REQUEST-2. */
  #awaitQueue(run: () => void, error: SessionError): void {
    const { clock, metadata, timers } = this.broker
    const nowMs = clock.nowMs()
    this.#leaderDeadlineMs = metadata.servesAlone ? (this.#leaderDeadlineMs ?? nowMs + LEADER_WAIT_MS) : undefined
    if (nowMs >= (this.#leaderDeadlineMs ?? Number.POSITIVE_INFINITY)) {
      this.#refuse(error)
      return
    }

    this.#mayBeStale = true
    this.begin()
    timers.after(LEADER_RETRY_MS, () =>
      this.finish(() => (this.#isWaitNeeded?.() === true ? this.#awaitQueue(run, error) : run())),
    )
  }

  /** Retries the request while the leader is unreachable (REQUEST-2). */
  #awaitLeader(error: SessionError): void {
    const { clock, timers } = this.broker
    const run = this.#run
    const nowMs = clock.nowMs()
    this.#leaderDeadlineMs ??= nowMs + LEADER_WAIT_MS
    if (run === undefined || nowMs >= this.#leaderDeadlineMs) {
      this.#refuse(error)
      return
    }
    this.begin()
    timers.after(LEADER_RETRY_MS, () => this.finish(run))
  }
}

function accepted(outcome: ProposeOutcome, subject: string): CommandOk {
  if (outcome.ok) return outcome.value
  const { error } = outcome
  throw new Refusal(error.kind === 'unavailable' ? { kind: 'timedOut', subject, reason: error.text } : error)
}
