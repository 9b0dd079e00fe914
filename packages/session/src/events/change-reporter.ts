/**
 * Reports the changes that no metadata command describes: purges, refused requests, and the messages that were lost with
 * a queue which another node deleted. They go to the audit log and the event exchange at once, and to the history in
 * batches.
 *
 * REPORT-1 No request waits for its report, or fails because of it.
 * REPORT-2 A batch is proposed again until the cluster has recorded it. The history stores each entry once (CHANGES-4).
 * REPORT-3 Refusals and other minor entries cause at most one command in each interval, and displace no purge.
 * REPORT-4 The entries of one vhost cannot keep out those of another, and dropped entries are logged.
 */
import type { QueueDirectory } from '@warren/broker'
import type { MetadataAccess, ProposeOutcome } from '@warren/cluster'
import type { Clock, Log, Timer, Timers } from '@warren/kernel'
import {
  type ChangeEntry,
  type ChangeSubject,
  changeEntry,
  describeEvent,
  type Initiator,
  type MetadataEvent,
  type Proposal,
  RECORDED_AT_ONCE_MAX,
  roleOf,
} from '@warren/model'
import { WaitingChanges } from './waiting-changes.ts'

/**
 * Receives every entry, also one that the history has to drop. With `isCount`, the entry repeats a deletion that its
 * proposer has described, and adds the number of messages.
 */
export type NoteChange = (entry: ChangeEntry, isCount?: boolean) => void

interface ChangeReporterOptions {
  readonly nodeName: string
  readonly metadata: Pick<MetadataAccess, 'current' | 'propose'>
  readonly directory: Pick<QueueDirectory, 'messageCountOf'>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly reported: NoteChange
}

/** The delay of minor entries, and of the next attempt after a failure. */
const INTERVAL_MS = 1_000
/** The removals of messages that wait for a metadata quorum or for disk space. With the longest texts they take about 5 MB. */
const URGENT_MAX = 1_000
/** A client can cause drops continuously, so their warning is not repeated sooner. */
const WARNING_INTERVAL_MS = 60_000
const RETRIED: readonly string[] = ['unavailable', 'outcomeUnknown', 'diskFull']

export class ChangeReporter {
  readonly #options: ChangeReporterOptions
  readonly #urgent = new WaitingChanges(URGENT_MAX)
  readonly #minor = new WaitingChanges(RECORDED_AT_ONCE_MAX)
  #serial = 0
  #state: 'idle' | 'proposing' | 'retrying' | 'stopped' = 'idle'
  #timer: Timer | undefined = undefined
  #droppedCount = 0
  #warnedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: ChangeReporterOptions) {
    this.#options = options
  }

  /** `error` is the kind of the error, if the change was refused. */
  report(subject: ChangeSubject, initiator: Initiator, error?: string): void {
    const { clock, nodeName: node } = this.#options
    this.#serial += 1
    const origin = { ...initiator, atMs: Math.floor(clock.wallMs()) }
    this.#add(changeEntry(subject, origin, { node, serial: this.#serial, error }))
  }

  /** Only a queue's leader can count its messages. Call this before the directory closes the deleted queues. */
  countRemovedMessages(events: readonly MetadataEvent[], proposal: Proposal | undefined): void {
    if (proposal?.origin === undefined || proposal.origin.messages !== undefined) return
    const { directory, metadata } = this.#options
    for (let i = 0; i < events.length; i += 1) {
      const event = events[i] as MetadataEvent // Within bounds.
      if (event.kind === 'queueDeleted') {
        const messages = directory.messageCountOf(event.queue)
        if (messages === 0) continue
        for (const entry of describeEvent(event, proposal, metadata.current)) this.#add({ ...entry, messages }, true)
      } else if (event.kind === 'vhostDeleted') {
        this.#countVhost(event, describeEvent(event, proposal, metadata.current), proposal.origin)
      }
    }
  }

  /** Makes one last attempt for the waiting entries. */
  stop(): void {
    this.#timer?.cancel()
    this.#state = 'stopped'
    const waiting = [...this.#urgent.entries, ...this.#minor.entries]
    for (const list of [this.#urgent, this.#minor]) list.remove(waiting)
    while (waiting.length > 0)
      this.#options.metadata.propose(
        { kind: 'recordChanges', entries: waiting.splice(0, RECORDED_AT_ONCE_MAX) },
        () => {},
      )
  }

  /** Only some queues of a deleted vhost have entries. One more entry has the sum of this node's other queues. */
  #countVhost(
    { vhost: { name: vhost }, records }: Extract<MetadataEvent, { kind: 'vhostDeleted' }>,
    entries: readonly ChangeEntry[],
    { actor }: Initiator,
  ): void {
    const byName = new Map(entries.filter(({ kind }) => kind === 'queue').map((entry) => [entry.name, entry]))
    const others = { queues: 0, messages: 0 }
    for (const record of records) {
      const messages = this.#options.directory.messageCountOf(record)
      if (messages === 0 || roleOf(record.name).isInternal) continue
      const entry = byName.get(record.name)
      if (entry !== undefined) this.#add({ ...entry, messages }, true)
      else {
        others.queues += 1
        others.messages += messages
      }
    }
    if (others.queues === 0) return
    const subject = { action: 'purge', kind: 'vhost', vhost: '', name: vhost } as const
    const initiator = { actor, cause: 'vhost_deleted', messages: others.messages } as const
    this.report({ ...subject, detail: `other queues with messages: ${others.queues}` }, initiator)
  }

  #add(entry: ChangeEntry, isCount = false): void {
    this.#options.reported(entry, isCount)
    if (this.#state === 'stopped') return

    const isMinor = entry.error !== undefined || entry.messages === 0
    const dropped = (isMinor ? this.#minor : this.#urgent).add(entry)
    if (dropped !== undefined) this.#warnOfDrop(dropped)
    if (this.#state === 'idle' && this.#isBatchDue()) this.#propose()
    else this.#wakeLater()
  }

  /** The counts of automatically deleted temporary queues wait for a batch, or each would cost a second command. */
  #isBatchDue(): boolean {
    const { entries } = this.#urgent
    if (entries.length >= RECORDED_AT_ONCE_MAX) return true
    return entries.some(({ isTemporary, cause }) => isTemporary !== true || cause === undefined)
  }

  #warnOfDrop({ vhost, action, error }: ChangeEntry): void {
    const { clock, log } = this.#options
    this.#droppedCount += 1
    if (clock.nowMs() - this.#warnedAtMs < WARNING_INTERVAL_MS) return
    this.#warnedAtMs = clock.nowMs()
    const fields = { vhost, action, error, droppedSinceStart: this.#droppedCount }
    log.warn('history of changes is incomplete: too many entries are waiting to be recorded', fields)
  }

  #wakeLater(): void {
    this.#timer ??= this.#options.timers.after(INTERVAL_MS, () => {
      this.#timer = undefined
      if (this.#state === 'proposing') this.#wakeLater()
      else this.#propose()
    })
  }

  /** The entries stay in their lists until they are recorded, so the limits include the batch in flight. */
  #propose(): void {
    const urgent = this.#urgent.entries.slice(0, RECORDED_AT_ONCE_MAX)
    const entries = [...urgent, ...this.#minor.entries.slice(0, RECORDED_AT_ONCE_MAX - urgent.length)]
    this.#state = entries.length === 0 ? 'idle' : 'proposing'
    if (this.#state === 'idle') return
    this.#options.metadata.propose({ kind: 'recordChanges', entries }, (outcome) => this.#proposed(outcome, entries))
  }

  #proposed(outcome: ProposeOutcome, entries: readonly ChangeEntry[]): void {
    if (this.#state === 'stopped') return
    if (!outcome.ok && RETRIED.includes(outcome.error.kind)) {
      this.#state = 'retrying'
      this.#wakeLater()
      return
    }

    if (!outcome.ok) this.#options.log.warn('changes not recorded in the history', { reason: outcome.error.kind })
    this.#urgent.remove(entries)
    this.#minor.remove(entries)
    this.#state = 'idle'
    if (this.#isBatchDue()) this.#propose()
    if (this.#urgent.entries.length + this.#minor.entries.length > 0) this.#wakeLater()
  }
}
