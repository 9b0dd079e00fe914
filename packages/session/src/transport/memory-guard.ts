/**
 * Decides which connections wait, and which are closed, while the node's memory for input or output is used up
 * (decision 0049).
 *
 * GUARD-1 A connection that holds no more input than one read is always read, so acknowledgements, heartbeats and small
 * messages never wait for memory.
 * GUARD-2 Of the others, one at a time is read, until it holds less than before its turn. So partial messages that
 * together fill the share still complete. Connections that have completed a large message before take turns of their own,
 * so that stalled newcomers do not delay them. The share is thus exceeded by at most two messages.
 * GUARD-3 A connection is closed only while another one waits for the memory that it holds. Except in a memory
 * alarm, a client may read nothing for 30 s even then, as in RabbitMQ.
 * GUARD-4 Blocked publishers and stalled subscribers free nothing, so they could keep a memory alarm raised indefinitely.
 * Once it has lasted a while, they may keep only half of their shares. That cannot end another node's alarm, or one that
 * an operator has raised with a tiny watermark, so those close no connection. A vhost's own memory alarm on this node
 * closes only connections of that vhost.
 * GUARD-5 Clients that are known to read can keep the output's share full, so the others use its reserve one at a time.
 * GUARD-6 A vhost that holds little input does not wait for the others, and a connection that its vhost's alarm blocks
 * keeps no turn from them.
 * GUARD-7 A worker that does not read during a job holds only a fair part of the share in advance, also of deliveries from
 * another node. A consumer that has nothing to work on goes before those that have.
 * GUARD-8 While a vhost's messages in transit have used up their memory, its connections with large partial messages are
 * not read and take no turn. That memory drains without their input (TRANSIT-3). A turn that has begun continues.
 * GUARD-9 A kernel that is short of socket memory drops the segments of paused connections, and their senders then wait
 * up to as long again before they retransmit. So a connection may be silent for as long as it was paused, and gives
 * up its turn meanwhile. That ends once the partial messages exceed their allowances by twice the share.
 * GUARD-10 Stalled clients can hold all of the output's reserve until they may be closed. Clients that are known to read
 * then exceed it, one delivery at a time.
 * GUARD-11 Small messages are always read, so their publishers can keep the transit memory used up indefinitely. While
 * only they exceed it, large messages are therefore read in turns, despite GUARD-8.
 * GUARD-12 Input that was read slowly (READ-3) could keep the alarm of GUARD-4 raised too. It consists of complete
 * messages and is in memory anyway, so it is processed despite that alarm, unless a disk alarm is raised as well. So is
 * the input that an I/O thread has read ahead until then. Later input does not pass, because the threads keep reading,
 * also from new connections.
 * GUARD-13 Each blocked publisher may hold one read (GUARD-1), so thousands of them could keep that alarm raised as well.
 * While the input exceeds half of its share, the connections from before the alarm therefore process that read, once each.
 * A blocked connection that is still read, because it consumes, does not: its client would resume publishing.
 */

import type { Cause, Clock, Log, Timer, Timers } from '@warren/kernel'
import {
  type Account,
  isTransitFull,
  type MemoryRefusal,
  type MemoryUse,
  memoryRefusalText,
  type Share,
} from '@warren/resources'
import type { Alarms } from '../node/alarms.ts'
import type { Backpressure } from './outbox.ts'
import { OUTPUT_BYTES_SMALL, type OutboxPool } from './outbox-pool.ts'
import type { Reading } from './reading.ts'

/** The size of one read from a socket. */
export const INPUT_ALLOWANCE_BYTES = 262_144
/** A connection is paused after the read that exceeds its allowance, so it may hold this much without waiting. */
const UNPAUSED_BYTES_MAX = 2 * INPUT_ALLOWANCE_BYTES
const CHECK_MS = 500
/** A client that has sent or read nothing for this long is not merely on a slow link. */
const STALL_MS = 5_000
/** RabbitMQ's `send_timeout`. A synchronous worker reads nothing during a job. */
const READER_STALL_MS = 30_000
/** Stalls are measured once this part of the share is in use, because that visits every connection. */
const MEASURED_PART = 1 / 4
/** The longest turn while others wait. It fits the largest message at 35 Mbit/s. */
const TURN_MS = 30_000
/** GUARD-9. The longest retransmission timeout of Linux. */
const RETRANSMISSION_MS_MAX = 120_000
/** GUARD-13. The input that one check processes, which takes some tens of milliseconds. */
const PASSED_BYTES_MAX = 16 * 1024 ** 2
/** The properties of a message, and the frames that follow it in the same read. */
const MESSAGE_OVERHEAD_BYTES = 1_048_576

interface GuardedSession {
  readonly isBlocked: boolean
  readonly isPaced: boolean
  readonly blockedBytes: number
}

export interface GuardedConnection {
  readonly name: string
  readonly account: Account
  readonly reading: Reading
  readonly session: GuardedSession | undefined
  readonly sink: { readonly output: Backpressure; forceClose(reason: string, cause: Cause): void }
  readonly hasOrderlyEnd: boolean
  passAlarm(): boolean
  allowQueuedInput(): void
  drainWaitingInput(): void
  beginReadPass(): boolean
  endReadPass(): void
  destroy(cause: Cause, detail: string): void
}

interface GuardDependencies {
  readonly account: Account
  readonly alarms: Alarms
  readonly pool: OutboxPool
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly messageBytesMax: number
  readonly hasOwnMemoryAlarm: () => boolean
}

/** Connections that take turns. */
interface Line {
  /** Those that wait, in the order of their turns. */
  readonly waiting: Set<GuardedConnection>
  turn: { readonly connection: GuardedConnection; readonly bytes: number; sinceMs: number } | undefined
}

/** Selects the connections that a lasting memory alarm may close (GUARD-4). */
type Culprits = (connection: GuardedConnection) => boolean

function isInVhostUnderPressure({ account }: GuardedConnection): boolean {
  return account.vhost?.isUnderPressure === true
}

export class MemoryGuard {
  readonly #dependencies: GuardDependencies
  readonly #input: Share<Account>
  readonly #connections = new Set<GuardedConnection>()
  /** The connections above the allowance, with the time of their last read. */
  readonly #holders = new Map<GuardedConnection, number>()
  /** GUARD-9. The time for which each of them may still be silent. No entry for none. */
  readonly #graceMs = new Map<GuardedConnection, number>()
  /** The connections that have completed a large message. */
  readonly #proven = new WeakSet<GuardedConnection>()
  readonly #newLine: Line = { waiting: new Set(), turn: undefined }
  readonly #provenLine: Line = { waiting: new Set(), turn: undefined }
  /** GUARD-8. These connections have left their lines, and wait too. */
  readonly #awaitingTransit = new Set<GuardedConnection>()
  readonly #transitWaiter = { gateOpened: (): void => this.#rejoinLines() }
  /** GUARD-11. By vhost, the size of the small messages that waited for their targets at the last check. */
  readonly #smallTransitBytes = new Map<Account['vhost'], number>()
  /** The last check that found no memory alarm. */
  #lastWithoutAlarmMs: number
  #lastWithoutVhostAlarmMs: number
  /** GUARD-13. The connections that are processing their input, which may have to wait for its queues. */
  readonly #passing = new Set<GuardedConnection>()
  /** GUARD-13. The connections that may still process their input. Undefined unless the node's alarm is lasting. */
  #passable: Set<GuardedConnection> | undefined = undefined
  /** The connections that the last check closed because of their output. */
  #closedCount = 0
  #probedSinceMs = 0
  #timer: Timer | undefined = undefined

  constructor(dependencies: GuardDependencies) {
    this.#dependencies = dependencies
    this.#lastWithoutAlarmMs = dependencies.clock.nowMs()
    this.#lastWithoutVhostAlarmMs = this.#lastWithoutAlarmMs
    this.#input = dependencies.account.node.shares.input
  }

  add(connection: GuardedConnection): void {
    this.#connections.add(connection)
    this.#dependencies.pool.connectionCount = this.#connections.size
    this.#timer ??= this.#dependencies.timers.after(CHECK_MS, () => this.#check())
  }

  remove(connection: GuardedConnection): void {
    this.#connections.delete(connection)
    this.#passable?.delete(connection)
    this.#passing.delete(connection)
    this.#dependencies.pool.connectionCount = this.#connections.size
    this.#forget(connection)
    this.#admit()
    if (this.#connections.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  /** Hot path. The connection has processed a read. */
  inputHandled(connection: GuardedConnection): void {
    const bytes = connection.account.bytesOf('input')
    if (bytes > INPUT_ALLOWANCE_BYTES) this.#holds(connection, bytes)
    else if (this.#holders.size > 0 && this.#holders.has(connection)) {
      this.#forget(connection)
      this.#proven.add(connection)
    }
    if (this.#hasWaiting) this.#admit()
  }

  get #hasWaiting(): boolean {
    return this.#newLine.waiting.size > 0 || this.#provenLine.waiting.size > 0
  }

  get #isInputFull(): boolean {
    return this.#input.bytes >= this.#input.limitBytes
  }

  #lineOf(connection: GuardedConnection): Line {
    return this.#proven.has(connection) ? this.#provenLine : this.#newLine
  }

  #holds(connection: GuardedConnection, bytes: number): void {
    if (!this.#connections.has(connection)) return
    this.#holders.set(connection, this.#dependencies.clock.nowMs())
    const { limitBytes } = this.#input
    const line = this.#lineOf(connection)
    const { turn, waiting } = line
    if (turn?.connection === connection) {
      if (bytes > Math.max(limitBytes, this.#dependencies.messageBytesMax + MESSAGE_OVERHEAD_BYTES))
        this.#refuseInput(connection, 'memoryLimit', 'its incomplete messages exceed the limit')
      if (bytes >= turn.bytes) return
      line.turn = undefined
    }
    const mustWait = connection.account.isFull('input') || isTransitFull(connection.account)
    if (!mustWait || waiting.has(connection) || this.#awaitingTransit.has(connection)) return
    waiting.add(connection)
    connection.reading.setWaiting('memory', true)
  }

  #forget(connection: GuardedConnection): void {
    const line = this.#lineOf(connection)
    this.#holders.delete(connection)
    this.#graceMs.delete(connection)
    if (line.turn?.connection === connection) line.turn = undefined
    const wasWaiting = line.waiting.delete(connection) || this.#awaitingTransit.delete(connection)
    if (wasWaiting) connection.reading.setWaiting('memory', false)
  }

  #admit(): void {
    this.#admitFrom(this.#provenLine)
    this.#admitFrom(this.#newLine)
  }

  /** Resumes all waiting connections if the share has room, and otherwise the next one (GUARD-2). */
  #admitFrom(line: Line): void {
    const isFull = this.#isInputFull
    for (const connection of line.waiting) {
      if (isFull && line.turn !== undefined) return
      const lacksTransit = isTransitFull(connection.account)
      if (lacksTransit && (line.turn !== undefined || this.#hasLargeTransitExcess(connection))) {
        this.#awaitTransit(connection, line)
        continue
      }

      const nowMs = this.#dependencies.clock.nowMs()
      if ((isFull || lacksTransit) && !this.#isBlockedByVhost(connection))
        line.turn = { connection, bytes: connection.account.bytesOf('input'), sinceMs: nowMs }
      line.waiting.delete(connection)
      this.#holders.set(connection, nowMs)
      connection.reading.setWaiting('memory', false)
    }
  }

  /** GUARD-11. The last small message that has passed a gate may have exceeded the share too. */
  #hasLargeTransitExcess({ account }: GuardedConnection): boolean {
    const smallBytes = (this.#smallTransitBytes.get(account.vhost) ?? 0) + INPUT_ALLOWANCE_BYTES
    return account.freeBytes('transit') + smallBytes <= 0
  }

  /** GUARD-11. It visits every connection, so it does nothing unless a connection waits. */
  #measureSmallTransit(): void {
    const byVhost = this.#smallTransitBytes
    byVhost.clear()
    if (this.#awaitingTransit.size === 0 && !this.#hasWaiting) return

    for (const { account } of this.#connections) {
      const bytes = account.bytesOf('transit')
      if (bytes > 0 && bytes <= UNPAUSED_BYTES_MAX)
        byVhost.set(account.vhost, (byVhost.get(account.vhost) ?? 0) + bytes)
    }
  }

  /** A large partial message is not read until the vhost's messages in transit have drained. */
  #awaitTransit(connection: GuardedConnection, line: Line): void {
    line.waiting.delete(connection)
    this.#awaitingTransit.add(connection)
    connection.account.gateIfFull('transit')?.wait(this.#transitWaiter)
  }

  /** Each check calls this too, because the gate stays shut for a vhost that holds nothing of a share without capacity. */
  #rejoinLines(): void {
    for (const connection of this.#awaitingTransit) this.#lineOf(connection).waiting.add(connection)
    this.#awaitingTransit.clear()
    this.#admit()
  }

  #check(): void {
    const { clock, timers, alarms, account, hasOwnMemoryAlarm } = this.#dependencies
    this.#timer = timers.after(CHECK_MS, () => this.#check())
    const nowMs = clock.nowMs()
    const hasNodeAlarm = alarms.has('memory') && hasOwnMemoryAlarm() && !account.node.onlyBlocksPublishers
    if (!hasNodeAlarm) this.#lastWithoutAlarmMs = nowMs
    if (!account.node.hasVhostUnderPressure) this.#lastWithoutVhostAlarmMs = nowMs

    const isAlarmLasting = nowMs - this.#lastWithoutAlarmMs >= STALL_MS
    if (isAlarmLasting) this.#drainWaitingInput()
    else this.#passable = undefined
    const mayPass = isAlarmLasting && !alarms.has('disk')
    this.#endPasses(mayPass)
    const hasBegunPasses = mayPass && this.#beginPasses()

    let prolongsAlarm: Culprits | undefined
    if (isAlarmLasting) prolongsAlarm = () => true
    else if (nowMs - this.#lastWithoutVhostAlarmMs >= STALL_MS) prolongsAlarm = isInVhostUnderPressure

    if (prolongsAlarm !== undefined && !hasBegunPasses) this.#shedInput(prolongsAlarm)
    this.#checkInput(nowMs)
    this.#checkOutput(nowMs, prolongsAlarm)
  }

  /** GUARD-12. Called in each check of a lasting alarm. */
  #drainWaitingInput(): void {
    if (this.#passable === undefined) {
      this.#passable = new Set(this.#connections)
      for (const connection of this.#connections) connection.allowQueuedInput()
    }
    if (this.#dependencies.account.node.shares.waitingInput.bytes > 0)
      for (const connection of this.#connections) connection.drainWaitingInput()
  }

  /** GUARD-13. Returns true if any has begun. Those connections get one check's time before they may be closed. */
  #beginPasses(): boolean {
    // The first blocked message of each channel is not charged as input.
    const blockedBytesOf = ({ session }: GuardedConnection): number => session?.blockedBytes ?? 0
    let excessBytes = this.#input.bytes - this.#input.limitBytes / 2
    for (const connection of this.#connections) excessBytes += blockedBytesOf(connection)

    let passedBytes = 0
    for (const connection of this.#passable ?? []) {
      if (passedBytes >= Math.min(excessBytes, PASSED_BYTES_MAX)) break
      const bytes = connection.account.bytesOf('input') + blockedBytesOf(connection)
      if (bytes === 0 || !connection.beginReadPass()) continue
      passedBytes += bytes
      this.#passable?.delete(connection)
      if (this.#connections.has(connection)) this.#passing.add(connection)
    }
    return passedBytes > 0
  }

  #endPasses(mayContinue: boolean): void {
    for (const connection of this.#passing) {
      if (mayContinue && (connection.reading.isBusy || connection.session?.isPaced === true)) continue
      this.#passing.delete(connection)
      connection.endReadPass()
      if (connection.account.bytesOf('input') <= INPUT_ALLOWANCE_BYTES) this.#forget(connection)
    }
  }

  /** GUARD-6. During a node's alarm all connections are blocked, so the turns do not matter. */
  #isBlockedByVhost({ session }: GuardedConnection): boolean {
    return session?.isBlocked === true && this.#dependencies.alarms.reason === undefined
  }

  /** GUARD-4. The largest holders are closed first. */
  #shedInput(prolongsAlarm: Culprits): void {
    const bytesOf = ({ account }: GuardedConnection): number => account.bytesOf('input')
    let excessBytes = this.#input.bytes - this.#input.limitBytes / 2
    if (excessBytes <= 0) return

    const holders = [...this.#holders.keys()].filter(prolongsAlarm)
    for (const connection of holders.sort((left, right) => bytesOf(right) - bytesOf(left))) {
      if (excessBytes <= 0) return
      excessBytes -= bytesOf(connection)
      if (connection.hasOrderlyEnd && connection.passAlarm()) continue
      this.#refuseInput(connection, 'memoryLimit', 'its incomplete message prolongs a memory alarm')
    }
  }

  #checkInput(nowMs: number): void {
    // During an alarm no message can complete, so that time does not count.
    const isContended = this.#hasWaiting && this.#dependencies.alarms.reason === undefined
    for (const [connection, readAtMs] of this.#holders) {
      const line = this.#lineOf(connection)
      // The input of a closing connection waits for this node, not for its client (FINISH-1).
      const isClosing = connection.reading.isReleased
      const waitsForNode = isClosing || connection.reading.isInFlow || this.#isBlockedByVhost(connection)
      // GUARD-11. A stalled sender is not closed while the share has capacity, so it must not keep its turn.
      const isSilentInFreeShare = nowMs - readAtMs >= CHECK_MS && !this.#isInputFull
      if (line.turn?.connection === connection && (waitsForNode || isSilentInFreeShare)) line.turn = undefined

      this.#countGrace(connection, nowMs - readAtMs)

      const { turn } = line
      if (turn?.connection === connection && !isContended) turn.sinceMs = nowMs
      if (connection.account.bytesOf('input') <= INPUT_ALLOWANCE_BYTES) this.#forget(connection)
      else if (turn?.connection === connection && nowMs - turn.sinceMs >= TURN_MS)
        this.#refuseInput(connection, 'stalledSender', `it has not completed a message in ${TURN_MS / 1000} s`)
      else if (isClosing || connection.reading.isPaused) this.#holders.set(connection, nowMs)
      else if (isContended && nowMs - readAtMs >= STALL_MS && !this.#graceMs.has(connection))
        this.#refuseInput(connection, 'stalledSender', `it has sent no more of its message for ${STALL_MS / 1000} s`)
    }
    this.#measureSmallTransit()
    this.#rejoinLines()
  }

  /** GUARD-9. Called once in each check. */
  #countGrace(connection: GuardedConnection, silentMs: number): void {
    const graceMs = this.#graceMs.get(connection) ?? 0
    if (connection.reading.isPaused) {
      this.#graceMs.set(connection, Math.min(graceMs + CHECK_MS, RETRANSMISSION_MS_MAX))
      return
    }
    if (graceMs === 0 || silentMs < CHECK_MS) return

    const excessBytes = this.#input.bytes - this.#holders.size * UNPAUSED_BYTES_MAX
    const isAffordable = excessBytes < 2 * this.#input.limitBytes
    if (isAffordable && graceMs > CHECK_MS) this.#graceMs.set(connection, graceMs - CHECK_MS)
    else this.#graceMs.delete(connection)

    const line = this.#lineOf(connection)
    if (isAffordable && line.turn?.connection === connection) line.turn = undefined
  }

  #refuseInput(connection: GuardedConnection, cause: Cause, problem: string): void {
    this.#forget(connection)
    connection.sink.forceClose(`${problem}, and ${this.#refusalText('input')}`, cause)
  }

  #checkOutput(nowMs: number, prolongsAlarm: Culprits | undefined): void {
    const { pool, account } = this.#dependencies
    // A waiter with unsent output waits for its own client, and needs no memory of the others.
    const hadWaiters = [...pool.waiters].some(({ unsentBytes }) => unsentBytes <= OUTPUT_BYTES_SMALL)
    const isNeeded = hadWaiters || pool.isMemoryNeeded
    pool.isMemoryNeeded = false
    this.#rotateProbed(nowMs)
    pool.resumeWaiters()
    const { bytes, limitBytes } = account.node.shares.output
    const neededBytes = isNeeded ? pool.countedBytes + 1 - (hadWaiters ? limitBytes : 2 * limitBytes) : 0
    const excessBytes = Math.max(neededBytes, prolongsAlarm === undefined ? 0 : bytes - limitBytes / 2)

    const closable = new Map<GuardedConnection, number>()
    pool.hasStalledClient = false
    for (const connection of bytes >= limitBytes * MEASURED_PART ? this.#connections : []) {
      const stalledMs = connection.sink.output.stalledMs?.(nowMs) ?? 0
      pool.hasStalledClient ||= stalledMs >= STALL_MS
      if (stalledMs >= STALL_MS && prolongsAlarm?.(connection) === true)
        closable.set(connection, STALL_MS) // A stalled client could keep the alarm raised indefinitely.
      else if (stalledMs >= READER_STALL_MS && neededBytes > 0) closable.set(connection, READER_STALL_MS)
    }
    this.#closedCount = excessBytes > 0 ? this.#shedOutput(closable, excessBytes) : 0
  }

  /** GUARD-5. A client that has not read its delivery keeps the turn a while, so that few stalled ones hold the reserve. */
  #rotateProbed(nowMs: number): void {
    const { pool } = this.#dependencies
    if ((pool.probed?.unsentBytes ?? 0) > 0 && nowMs - this.#probedSinceMs < STALL_MS) return
    pool.probed = [...pool.waiters].find(({ isProven }) => !isProven)
    this.#probedSinceMs = nowMs
  }

  /**
   * Closes the largest holders until their output covers the excess, and returns their number. A shared body is freed
   * only with its last holder, so while an excess remains, each check closes at least twice as many as the previous one.
   */
  #shedOutput(stalledMs: ReadonlyMap<GuardedConnection, number>, excessBytes: number): number {
    const bytesOf = ({ sink }: GuardedConnection): number => sink.output.unsentBytes ?? 0
    let [count, freedBytes] = [0, 0]
    for (const [connection, ms] of [...stalledMs].sort(([left], [right]) => bytesOf(right) - bytesOf(left))) {
      if (freedBytes >= excessBytes && count >= 2 * this.#closedCount) break
      count += 1
      freedBytes += bytesOf(connection)
      // The client does not read, so only the log can name the reason.
      const reason = `it has read nothing for ${ms / 1000} s, and ${this.#refusalText('output')}`
      this.#dependencies.log.warn('slow client disconnected', {
        connection: connection.name,
        cause: 'stalledReader',
        reason,
      })
      this.#connections.delete(connection)
      connection.destroy('stalledReader', reason)
    }
    return count
  }

  #refusalText(use: MemoryUse): string {
    const max = this.#dependencies.account.node.shares[use].limitBytes
    return memoryRefusalText({ kind: 'memoryLimit', use, max } satisfies MemoryRefusal)
  }
}
