/**
 * The life of a client's byte stream, as far as it is the same in every protocol: registration, traffic counts,
 * heartbeats, the deadlines of login and close, and the end of the transport. The protocol keeps its framing, its states
 * and its error codes. A connection has at most one deadline, and each new one replaces it.
 *
 * FINISH-1 Input that precedes an orderly close is processed, however long it waits for its turn or a rate limit. The
 * close timeout runs only while that input neither makes progress nor has such a reason to wait. The client gets
 * no further deliveries once its close takes longer than a tick.
 * FINISH-2 The input of a lost connection is processed for as long as it makes progress. A consumer gets only the close
 * timeout, because others wait for its messages.
 * FINISH-3 Only an orderly close waits for the end of an alarm. Once its client has gone, the connection must not delay
 * other clients or prolong the alarm. If it would, its input, which is in memory anyway, is processed despite the alarm.
 * `Alarms` limits the total of such input, because short connections could otherwise exhaust the memory or the disk.
 * Beyond that total the input waits while there is memory for it, but delays other clients only for a limited time.
 * FINISH-4 A connection whose transport has closed counts towards no connection or channel limit, because the client that
 * needs its place may be the one that ends the alarm. It keeps its client id, and only memory limits such connections.
 */
import type { Cause } from '@warren/kernel'
import type { Broker } from './broker.ts'
import type { ClientConnection, ProtocolNames } from './client-connection.ts'
import type { ConnectionSink, ProtocolFacts } from './connection-sink.ts'
import { Liveness, type LivenessOutcome } from './transport/liveness.ts'
import type { Outbox } from './transport/outbox.ts'
import type { Transport } from './transport/transport.ts'

/** RabbitMQ keeps a blocked connection whose client has gone until a heartbeat fails: by default, for up to a minute. */
const DELAY_OF_OTHERS_MS_MAX = 120_000

/** The protocol's side of a driven connection. */
export interface DrivenSink extends ConnectionSink {
  /** The output has capacity again, after it has refused a delivery or was full. */
  outputDrained(): void
  /** The protocol withholds publishes during an alarm, although the session is not blocked. */
  readonly withholdsPublishes?: boolean
  /** A later connection of the same client waits for this one. */
  readonly hasSuccessor?: boolean
  /** The input waits for an earlier connection of the same client, which has a close timeout of its own. */
  readonly awaitsPredecessor?: boolean
}

/** `orderly`: the input contains the protocol's close. */
export type InputEnd = 'orderly' | 'lost'
interface Finishing {
  readonly end: InputEnd
  /** The count at the last `check`. */
  finishedWaits: number
  /** When the input first failed to pass an alarm. */
  refusedAtMs?: number
}
type Traffic = Pick<ProtocolFacts, 'receivedBytes' | 'receivedCount' | 'sentBytes' | 'sentCount' | 'sendPending'>

export class ConnectionDriver {
  readonly client: ClientConnection
  readonly output: Outbox
  readonly #services: Broker['services']
  readonly #transport: Transport
  readonly #sink: DrivenSink
  readonly #liveness: Liveness
  /** Set while the present deadline is that of `finishInput`. */
  #finishing: Finishing | undefined = undefined
  /** Sends the refusal of a login at the present deadline. */
  #refuse: (() => void) | undefined = undefined
  #isTransportClosed = false
  /** Input has arrived since the last `check`. */
  #hasReceived = false
  #receivedBytes = 0
  #receivedCount = 0

  /** Registers the client with the broker, and starts the login deadline. `sink` is not called during this call. */
  constructor(broker: Broker, protocol: ProtocolNames, transport: Transport, sink: DrivenSink, loginTimeoutMs: number) {
    this.#services = broker.services
    this.#transport = transport
    this.#sink = sink
    this.#liveness = new Liveness(broker.services.clock.nowMs(), loginTimeoutMs)
    this.output = broker.createOutbox(transport, () => {
      this.client.reading.pauseForResponses(false)
      sink.outputDrained()
    })
    this.client = broker.connect(protocol, transport, sink)
  }

  get isTransportClosed(): boolean {
    return this.#isTransportClosed
  }

  get traffic(): Traffic {
    const { output } = this
    return {
      receivedBytes: this.#receivedBytes,
      receivedCount: this.#receivedCount,
      sentBytes: output.sentBytes,
      sentCount: output.sentPackets,
      sendPending: output.inFlightBytes + output.offset,
    }
  }

  /** Hot. Counts a chunk of input, which also shows that the client is alive. `client.inputHandled` must follow. */
  received(bytes: number): void {
    if (this.#transport.isSocketClosed === true) this.output.stopDeliveries()
    this.client.inputBegun(bytes)
    this.#hasReceived = true
    this.#receivedBytes += bytes
    this.#receivedCount += 1
  }

  /** Hot. READ-4. Returns true if the client has too many unread responses. Its input then waits until `outputDrained`. */
  pauseForResponses(): boolean {
    if (this.output.mayRespond()) return false
    this.client.reading.pauseForResponses(true)
    return true
  }

  /** As in `Liveness`. Ignored once the transport has closed. */
  setHeartbeats(receiveSeconds: number, sendSeconds: number): void {
    if (!this.#isTransportClosed) this.#liveness.setHeartbeats(receiveSeconds, sendSeconds)
  }

  /** Starts the login deadline again. Ignored once the transport has closed. */
  renewLoginDeadline(waitMs: number): void {
    if (!this.#isTransportClosed) this.#liveness.setDeadline(this.#services.clock.nowMs() + waitMs)
  }

  /** Ends the login deadline. A login that completes after the transport has closed leaves the close deadline in place. */
  loggedIn(): void {
    if (!this.#isTransportClosed) this.#liveness.setDeadline(undefined)
  }

  /**
   * Call it from `ConnectionSink.tick`. `refused`: the delayed refusal has just been sent. `isReadingPaused`: missing
   * heartbeats are not the client's fault.
   */
  check(nowMs: number, stallMs: number, isReadingPaused = this.client.reading.isPaused): LivenessOutcome | 'refused' {
    if (this.#finishing !== undefined) {
      this.output.stopDeliveries()
      this.#extendDeadline(this.#finishing, nowMs)
      if (this.#isTransportClosed) this.client.chargeAsInput()
      const input = this.#finishing.end === 'orderly' ? this.#resolveAlarm(this.#finishing, nowMs) : 'kept'
      if (input === 'discarded') {
        this.client.recordClose('resourceAlarm')
        return 'deadlinePassed'
      }
    }

    const { hasSent } = this.output
    const outcome = this.#liveness.check({ nowMs, stallMs, hasReceived: this.#hasReceived, hasSent, isReadingPaused })
    this.#hasReceived = false
    this.output.hasSent = false
    const refuse = this.#refuse
    if (outcome === 'peerDead' || (outcome === 'deadlinePassed' && refuse === undefined))
      this.client.recordClose(this.#causeOf(outcome))
    if (outcome !== 'deadlinePassed' || refuse === undefined) return outcome
    this.#refuse = undefined
    refuse()
    return 'refused'
  }

  /** Closes the transport at once, after `check` has reported this outcome. */
  abort(outcome: LivenessOutcome | 'refused'): void {
    this.client.destroy(this.#causeOf(outcome))
  }

  #causeOf(outcome: LivenessOutcome | 'refused'): Cause {
    if (outcome === 'peerDead') return 'missedHeartbeats'
    if (outcome === 'refused') return 'authenticationFailed'
    return this.#finishing === undefined ? 'handshakeTimeout' : 'closeTimeout'
  }

  /** Delays the end of a failed login, which slows down password guessing. Without `refuse`, only the deadline passes. */
  delayRefusal(refuse?: () => void): void {
    this.setDeadline(this.#services.config.silentCloseDelayMs)
    this.#refuse = refuse
  }

  /** Ends the heartbeats. `check` reports `deadlinePassed` after `waitMs`, or never if that is undefined. */
  setDeadline(waitMs: number | undefined): void {
    this.#refuse = undefined
    this.#finishing = undefined
    this.client.hasOrderlyEnd = false
    this.#liveness.setHeartbeats(0, 0)
    this.#liveness.setDeadline(waitMs === undefined ? undefined : this.#services.clock.nowMs() + waitMs)
  }

  /** As `setDeadline`. Reading continues whatever has paused it, so that the client's part of the close arrives. */
  beginClose(waitMs: number): void {
    this.setDeadline(waitMs)
    this.client.reading.releaseAll()
  }

  /** No further input follows. Starts the close timeout for the input that is not processed yet (FINISH-1, FINISH-2). */
  finishInput(end: InputEnd): void {
    const { clock, config } = this.#services
    this.#refuse = undefined
    this.#finishing = { end, finishedWaits: this.client.inputFacts().finishedWaits }
    this.client.hasOrderlyEnd = end === 'orderly'
    this.#liveness.ignoreSilence()
    this.#liveness.setDeadline(clock.nowMs() + config.closeTimeoutMs)
    this.client.reading.releaseAll()
  }

  /** FINISH-3. An alarm blocks the remaining input of a lost connection, and the protocol has to discard it. */
  get mustDiscardInput(): boolean {
    return this.#isTransportClosed && this.#isBlocked && this.#finishing?.end !== 'orderly'
  }

  /** Sends the remaining output and closes the sending side. The client has `waitMs` to close its own. */
  end(waitMs: number): void {
    this.setDeadline(waitMs)
    this.output.flush()
    this.output.close()
    this.#transport.end()
  }

  /** Discards further output. The protocol calls `client.release` once it has processed the remaining input. */
  transportClosed(): void {
    this.#isTransportClosed = true
    this.client.leaveLimits()
    this.#liveness.setHeartbeats(0, 0)
    this.output.close()
    this.client.reading.releaseAll()
  }

  get #isBlocked(): boolean {
    return this.client.isBlocked || this.#sink.withholdsPublishes === true
  }

  /** A connection whose client has gone must neither delay other clients nor prolong the alarm. */
  #resolveAlarm(finishing: Finishing, nowMs: number): 'kept' | 'discarded' {
    const { client } = this
    const { hasSuccessor = false } = this.#sink
    if (!this.#isBlocked || !(this.#isTransportClosed || hasSuccessor)) return 'kept'

    const { delaysOthers } = client.inputFacts()
    const hasMemory = !client.account.isFull('input')
    if (hasMemory && !delaysOthers && !hasSuccessor) return 'kept'
    const hasPassed = client.passAlarm()
    if (hasPassed) return 'kept'

    // The end of the alarm may depend on the clients that wait for this connection, and above all on its successor.
    finishing.refusedAtMs ??= nowMs
    const mayDelayOthers = !hasSuccessor && nowMs - finishing.refusedAtMs < DELAY_OF_OTHERS_MS_MAX
    if (hasMemory && (!delaysOthers || mayDelayOthers)) return 'kept'

    this.#services.log.warn(
      'closed connections exceed their input limit during an alarm: discarding blocked publishes',
      {
        connection: client.name,
      },
    )
    return 'discarded'
  }

  #extendDeadline(finishing: Finishing, nowMs: number): void {
    const { finishedWaits, isPaced, isConsuming } = this.client.inputFacts()
    if (finishing.end === 'lost' && isConsuming) return // Others wait for a lost consumer's messages.

    const hasProgressed = finishedWaits !== finishing.finishedWaits
    const mayWait =
      this.#sink.awaitsPredecessor === true || (finishing.end === 'orderly' && (isPaced || this.#isBlocked))
    finishing.finishedWaits = finishedWaits
    if (hasProgressed || mayWait) this.#liveness.setDeadline(nowMs + this.#services.config.closeTimeoutMs)
  }
}
