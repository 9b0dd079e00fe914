/**
 * A client's connection as the node sees it, from accept to close: it paces the input, has one session, and appears in
 * lists. A request ends with its `done` or with `ConnectionSink.refused`, and with neither after `close`.
 */

import type { Attempt } from '@warren/auth'
import type { ConnectionFacts } from '@warren/broker'
import {
  type Cause,
  inputUnits,
  type RefusalOutcome,
  type RefusedClient,
  type RefusedMessage,
  type RefusedQueue,
  type Timer,
  type VhostName,
  WorkSource,
} from '@warren/kernel'
import type { Account, Lease } from '@warren/resources'
import { ClientLogin } from './client-login.ts'
import type { ConnectionSink } from './connection-sink.ts'
import type { BrokerContext } from './node/broker-context.ts'
import type { ProtocolCounters } from './node/broker-counters.ts'
import { sessionErrorOf } from './node/session-error.ts'
import { CLIENT_ID } from './requests/holdings.ts'
import { OpenSession, type Session, type SessionHost } from './session.ts'
import { clientNameOf, nameOf } from './transport/connection-names.ts'
import { InputBuffer } from './transport/input-buffer.ts'
import { INPUT_ALLOWANCE_BYTES, type MemoryGuard } from './transport/memory-guard.ts'
import { type ProtocolReading, Reading } from './transport/reading.ts'
import type { ClientTransport } from './transport/transport.ts'

/** The heap memory of an idle connection, with its session and its protocol. */
const CONNECTION_BYTES = 16_384
const NO_FIELDS = {}

/** A connection as protocols see it. */
export type ClientConnection = Omit<OpenConnection, 'sink' | 'session' | 'reading' | 'recheckPermissions'> & {
  readonly reading: ProtocolReading
}

/** How a protocol appears in the records of logins, and which rules apply to it. */
export interface ProtocolNames {
  /** In listener lists, the audit log and events. */
  readonly name: string
  /** The `protocol` label of metrics. */
  readonly metricsLabel: string
  /**
   * RabbitMQ serves the protocol without AMQP 0-9-1 channels, so their settings do not apply to it: the channel limits of
   * the node and the user, `consumer_max_per_channel`, `default_consumer_prefetch`, the consumer timeout, and the
   * meaning of `amq.rabbitmq.reply-to` in a message.
   */
  readonly isExemptFromChannelRules?: true
  /** The protocol's channels count towards `channel_max_per_node`, but RabbitMQ opens them without checking it. */
  readonly mayExceedNodeChannelLimit?: true
  /** The connections do not count towards the `max-connections` of their vhost and user. */
  readonly isExemptFromConnectionLimits?: true
}

interface InputFacts {
  /** Changes whenever the input continues after a wait. */
  readonly finishedWaits: number
  /** The input waits for its turn or for a rate limit. */
  readonly isPaced: boolean
  readonly isConsuming: boolean
  /** Other clients may be waiting for the connection's messages, exclusive queues or `uniqueId`. */
  readonly delaysOthers: boolean
}

export class OpenConnection implements SessionHost {
  readonly serial: number
  readonly name: string
  readonly sink: ConnectionSink
  readonly login: ClientLogin
  readonly reading: Reading
  readonly account: Account
  readonly work: WorkSource
  /** For the protocol's incomplete frame, and for the frames that wait during a hold. */
  readonly input: InputBuffer
  readonly counters: ProtocolCounters
  readonly hasChannelRules: boolean
  readonly mayExceedNodeChannelLimit: boolean
  session: OpenSession | undefined = undefined
  /** The remaining input ends with the protocol's close (FINISH-1). */
  hasOrderlyEnd = false
  /** Limits the time for that input after a stop, a drain or a switchover. */
  finishDeadline: Timer | undefined = undefined
  /** False once the transport has closed (FINISH-4). */
  countsTowardsLimits = true
  /** For authentication backends. MQTT sets it before it authenticates. */
  mqtt: Attempt['mqtt'] = undefined
  readonly #broker: BrokerContext
  readonly #protocol: ProtocolNames
  readonly #transport: ClientTransport
  readonly #guard: MemoryGuard
  readonly #released: () => void
  readonly #connectedAtMs: number
  /** If set before `openSession`, no other connection to the vhost may have the same one, on any node. */
  uniqueId: string | undefined = undefined
  /** For the protocols that can report a nack only by closing the connection. */
  lastNackCause: Cause = 'leaderUnreachable'
  /** For the log lines about the end of the connection. It has a cause once the node has ended the connection. */
  closeFields: { readonly cause?: Cause } = NO_FIELDS
  #isClosed = false
  #isAnnounced = false
  /** Pays for the input that the transport holds, such as an incomplete WebSocket frame, or for a closed one. */
  readonly #transportInput: Lease
  /** Reading is paused until the scheduler gives the connection a turn. */
  #awaitsTurn = false
  /** GUARD-12. The session is exempt from alarms until it has received its waiting input. */
  #isDraining = false
  /** GUARD-12. The part of the transport's queue that may still pass. */
  #drainableBytes = 0
  #isInReadPass = false
  #finishedWaits = 0
  #identity: RefusedClient | undefined = undefined

  constructor(
    broker: BrokerContext,
    protocol: ProtocolNames,
    transport: ClientTransport,
    sink: ConnectionSink,
    guard: MemoryGuard,
    released: () => void,
  ) {
    this.#broker = broker
    this.#protocol = protocol
    this.#transport = transport
    this.#released = released
    this.#connectedAtMs = broker.clock.wallMs()
    this.sink = sink
    this.counters = broker.counters.of(protocol.metricsLabel)
    this.hasChannelRules = protocol.isExemptFromChannelRules !== true
    this.mayExceedNodeChannelLimit = protocol.mayExceedNodeChannelLimit === true
    this.serial = broker.nextSerial()
    this.name = nameOf(transport, broker, this.serial)
    this.work = new WorkSource('connection', this.name)
    this.account = broker.account.node.open()
    this.reading = new Reading(transport, this.account, broker.config.channelBacklogBytesMax)
    this.input = new InputBuffer(this.account)
    this.#transportInput = this.account.lease('input')
    this.#guard = guard
    guard.add(this)
    transport.recordClosesIn?.(this)
    broker.counters.limitedConnections += 1
    this.login = new ClientLogin(this, broker, protocol, transport)
  }

  /** Ends the subscriptions whose permission has been revoked. */
  recheckPermissions(): void {
    if (!this.#isClosed) this.session?.grants.recheck()
  }

  /** Checks the authenticated user's access to the vhost, and the connection limits. */
  openSession(vhost: string, done: (session: Session) => void): void {
    const name = vhost as VhostName // Only looked up.
    this.login.admit(name, () => this.#open(name, done))
  }

  /**
   * Publishes the event `connection.created` or `connection.closed`, each at most once. MQTT calls it at CONNACK and when it
   * stops serving the client, so that the events of a client's connections do not overlap.
   */
  announce(isOpen: boolean): void {
    if (isOpen === this.#isAnnounced) return
    this.#isAnnounced = isOpen
    this.#broker.events.connection(isOpen ? 'created' : 'closed', this)
  }

  /** Call it before processing each chunk of input. `inputHandled` must follow. */
  inputBegun(bytes: number): void {
    const { scheduler } = this.#broker.turn
    this.reading.received(bytes)
    scheduler.beginInput(this.work)
    scheduler.charge(inputUnits(bytes))
  }

  /** Call it after processing each chunk of input: with little input, responses are sent before the turn ends. */
  inputHandled(bytes: number): void {
    const pendingBytes = this.#transport.pendingInputBytes ?? 0
    if (pendingBytes !== this.#transportInput.bytes) this.#chargeTransportInput(pendingBytes)
    if (this.#isDraining) this.#drained(bytes)
    if (this.session?.isBlocked === true) this.session.holdsPublishes()
    this.#guard.inputHandled(this)
    if (!this.#broker.turn.scheduler.endInput(this.work)) this.#pauseForTurn()
    this.#broker.turn.handled(bytes)
  }

  /** O(channels). */
  inputFacts(): InputFacts {
    const { session } = this
    let finishedWaits = this.#finishedWaits
    for (const { waits } of session?.channels ?? []) finishedWaits += waits.finishedWaits
    const delaysOthers = session?.holdsQueues === true || this.uniqueId !== undefined
    return {
      finishedWaits,
      isPaced: session?.isPaced === true,
      isConsuming: session?.isConsuming === true,
      delaysOthers,
    }
  }

  /** FINISH-4. Idempotent. */
  leaveLimits(): void {
    if (!this.countsTowardsLimits) return
    this.countsTowardsLimits = false
    this.#broker.counters.limitedConnections -= 1
    this.login.slot?.keepOnlyClientId()
    this.session?.leaveChannelLimits()
  }

  /** No socket limits the number of connections that outlast their transports, so their memory counts as input. */
  chargeAsInput(): void {
    if (!this.#isClosed) this.#transportInput.resize(CONNECTION_BYTES + (this.session?.blockedBytes ?? 0))
  }

  /** Processes the remaining input despite the alarm, or returns false at the limit. No further input may follow. */
  passAlarm(): boolean {
    this.endReadPass() // Its exemption would not last.
    const { session } = this
    if (session === undefined || session.alarmReason === undefined) return true
    const bytes = this.account.bytesOf('input') - this.#transportInput.bytes + session.blockedBytes
    const memberCount = [...this.#broker.metadata.current.members()].length
    if (!this.#broker.alarms.takeExemption(session.vhost, bytes, memberCount)) return false

    this.#setExempt(true)
    return true
  }

  /** GUARD-12. The input that an I/O thread has read ahead so far may pass the alarm. */
  allowQueuedInput(): void {
    this.#drainableBytes = (this.#transport.queuedInputBytes ?? 0) > 0 ? this.reading.waitingBytes : 0
  }

  /** GUARD-12. Idempotent. */
  drainWaitingInput(): void {
    if (this.session?.isExemptFromAlarms === false && this.#mayDrain) this.#setDraining(true)
  }

  /** GUARD-13. Processes the input that was read, and reads no more. If it returns true, `endReadPass` must follow. */
  beginReadPass(): boolean {
    const { session } = this
    if (session?.isInputBlocked !== true || session.isExemptFromAlarms || this.reading.isReleased) return false
    this.#isInReadPass = true
    this.reading.setWaiting('pass', true)
    this.#setExempt(true)
    return true
  }

  /** Blocks the connection again if the alarm still lasts. Idempotent. */
  endReadPass(): void {
    if (!this.#isInReadPass) return
    this.#isInReadPass = false
    this.#setExempt(false)
    if (!this.#isClosed) this.session?.holdsPublishes()
    this.reading.setWaiting('pass', false)
  }

  get #mayDrain(): boolean {
    const { alarms } = this.#broker
    const { slowBytes, waitingBytes } = this.reading
    const hasInput = slowBytes > 0 || (waitingBytes > 0 && this.#drainableBytes > 0)
    return hasInput && alarms.has('memory') && !alarms.has('disk')
  }

  #drained(bytes: number): void {
    this.#drainableBytes -= bytes
    if (!this.#mayDrain) this.#setDraining(false)
  }

  #setDraining(isDraining: boolean): void {
    this.#isDraining = isDraining
    this.#setExempt(isDraining)
  }

  #setExempt(isExempt: boolean): void {
    const { session } = this
    if (session === undefined) return
    session.isExemptFromAlarms = isExempt
    this.sink.alarmsChanged?.()
    if (isExempt) session.alarmsEnded()
  }

  get isBlocked(): boolean {
    return this.session?.isBlocked === true
  }

  /**
   * Ends the session, if any. An orderly close is answered in `done`: the session's publishes, settlements and requeues
   * have then reached their queues (CLOSE-1), and its exclusive queues are deleted. Idempotent.
   */
  close(done?: () => void): void {
    const losesPublishes = !this.#isClosed && this.closeFields.cause === undefined && this.isBlocked
    if (losesPublishes) this.record('resourceAlarm', 'drop')
    this.#isClosed = true
    this.login.slot?.leave()
    const isTransportClosed = !this.countsTowardsLimits
    if (this.session === undefined) done?.()
    else this.session.close(done, isTransportClosed && !this.hasOrderlyEnd)
  }

  /** The transport has closed: closes the session and removes the connection from the node. */
  release(): void {
    this.close()
    this.leaveLimits()
    this.reading.close()
    this.input.clear()
    this.#transportInput.release()
    this.#guard.remove(this)
    this.account.close()
    this.#released()
  }

  destroy(cause: Cause, detail?: string): void {
    this.recordClose(cause, detail)
    this.#transport.destroy(cause, detail)
  }

  get peerHost(): string {
    return this.#transport.facts.peerHost
  }

  /** The same object is returned until the user or the vhost changes. */
  get identity(): RefusedClient {
    const user = this.login.principal?.name ?? ''
    const vhost = this.session?.vhost ?? ''
    if (this.#identity?.user !== user || this.#identity.vhost !== vhost)
      this.#identity = {
        connection: this.name,
        name: vhost === '' ? '' : clientNameOf(this.sink.facts()),
        protocol: this.#protocol.metricsLabel,
        vhost,
        user,
      }
    return this.#identity
  }

  /** Records that the node has refused a message, or has ended a channel or consumer, of this client. */
  record(
    cause: Cause,
    outcome: Exclude<RefusalOutcome, 'close'>,
    detail?: string,
    queue?: RefusedQueue,
    message?: RefusedMessage,
  ): void {
    if (outcome === 'nack') this.lastNackCause = cause
    this.#broker.refusals.record({ cause, outcome, queue, client: this.identity, detail }, message)
  }

  /**
   * Records that the node ends this connection. Only the first call counts, and none after `close`. A close for missed
   * heartbeats names a queue of which the client holds a delivery, because a long job may be the reason.
   */
  recordClose(cause: Cause, detail?: string): void {
    if (this.#isClosed || this.closeFields.cause !== undefined) return
    this.closeFields = { cause }
    const queue = cause === 'missedHeartbeats' ? this.session?.unackedQueue : undefined
    this.#broker.refusals.record({ cause, outcome: 'close', queue, client: this.identity, detail })
  }

  facts(): ConnectionFacts {
    const facts = this.sink.facts()
    const isWebSocket = this.#transport.facts.isWebSocket === true
    return {
      ...facts,
      ...(isWebSocket && facts.protocol !== undefined ? { protocol: `Web ${facts.protocol}` } : {}),
      protocolLabel: this.#protocol.metricsLabel,
      serial: this.serial,
      name: this.name,
      transport: this.#transport.facts,
      state: facts.state === 'running' ? this.#runningState() : facts.state,
      user: this.login.principal?.name ?? '',
      vhost: this.session?.vhost ?? '',
      authMechanism: this.login.mechanism,
      usesOldPassword: this.login.usesOldPassword,
      channels: this.session?.channels.size ?? 0,
      connectedAtMs: this.#connectedAtMs,
      blocked: this.session?.blockFacts,
    }
  }

  /** Holds the input until `start` calls back, then runs `action`, unless the connection has closed. */
  wait<Value>(start: (resume: (value: Value) => void) => void, action: (value: Value) => void): void {
    this.sink.holdInput()
    this.reading.requestBegun()
    start((value) => {
      this.#finishedWaits += 1
      this.reading.requestEnded()
      if (this.#isClosed) return
      this.#broker.turn.scheduler.runAs(this.work, () => {
        try {
          action(value)
        } catch (thrown) {
          this.sink.refused(sessionErrorOf(thrown))
        }
        this.sink.resumeInput()
      })
    })
  }

  #pauseForTurn(): void {
    if (this.#awaitsTurn) return
    this.#awaitsTurn = true
    this.reading.setWaiting('turn', true)

    const { scheduler } = this.#broker.turn
    const expectedUnits = this.work.turnUnits
    const resume = (): void => {
      // The input that has been read comes first.
      if ((this.work.tasks?.size ?? 0) > 0) {
        scheduler.defer(this.work, resume)
        return
      }
      scheduler.reserve(expectedUnits)
      this.#awaitsTurn = false
      this.reading.setWaiting('turn', false)
    }
    scheduler.defer(this.work, resume)
  }

  #chargeTransportInput(bytes: number): void {
    this.#transportInput.resize(bytes)
    // Only a publish is this large.
    if (bytes > INPUT_ALLOWANCE_BYTES && !this.#isClosed) this.session?.holdsPublishes()
  }

  #runningState(): ConnectionFacts['state'] {
    if (this.session?.isBlocked === true) return 'blocked'
    if (this.session?.alarmReason !== undefined) return 'blocking'
    return this.reading.isInFlow ? 'flow' : 'running'
  }

  #open(vhost: VhostName, done: (session: Session) => void): void {
    if (!this.countsTowardsLimits) this.login.slot?.keepOnlyClientId() // The client has left during its login.
    this.work.vhost = vhost
    this.account.enter(vhost)
    const vhostAccount = this.account.ofVhost(vhost)
    this.sink.output.chargeTo?.(vhostAccount)
    this.session = new OpenSession(this.#broker, this, this.login.user, vhost)
    if (this.mqtt !== undefined || this.uniqueId !== undefined) this.session.holdings.take(CLIENT_ID)
    this.#transport.loggedIn?.(vhostAccount)
    if (this.mqtt === undefined) this.announce(true)
    done(this.session)
  }
}
