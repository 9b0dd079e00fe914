/**
 * Reports the changes that no metadata command describes: purges, refused requests, and the messages that were lost with
 * a queue which another node deleted. They go to the audit log and the event exchange at once, and to the history in
 * batches.
 *
 * REPORT-1 No request waits for its report, or fails because of it.
 * REPORT-2 A batch is proposed again until the cluster has recorded it. The history stores each entry once (CHANGES-4).
 * REPORT-3 Refusals and other minor entries cause at most one command in each interval, and displace no purge.
 */
import type { QueueDirectory } from '@warren/broker'
import type { MetadataAccess, ProposeOutcome } from '@warren/cluster'
import type { Clock, Log, Timer, Timers } from '@warren/kernel'
import {
  type ChangeEntry,
  type ChangeSubject,
  changeEntry,
  describeEvent,
  hasCapability,
  type Initiator,
  type MetadataEvent,
  type Proposal,
  RECORDED_AT_ONCE_MAX,
} from '@warren/model'

interface ChangeReporterOptions {
  readonly nodeName: string
  readonly metadata: Pick<MetadataAccess, 'current' | 'propose'>
  readonly directory: Pick<QueueDirectory, 'messageCountOf' | 'localHandles'>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  /** Receives every entry, also one that the history has to drop. */
  readonly reported: (entry: ChangeEntry) => void
}

/** The delay of minor entries, and of the next attempt after a failure. */
const INTERVAL_MS = 1_000
/** The purges that wait for a metadata quorum or for disk space. With the longest texts they take about 5 MB. */
const URGENT_MAX = 1_000
const RETRIED: readonly string[] = ['unavailable', 'outcomeUnknown', 'diskFull']

export class ChangeReporter {
  readonly #options: ChangeReporterOptions
  #urgent: ChangeEntry[] = []
  #minor: ChangeEntry[] = []
  #serial = 0
  #state: 'idle' | 'proposing' | 'retrying' | 'stopped' = 'idle'
  #timer: Timer | undefined = undefined
  #hasDropped = false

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
        for (const entry of describeEvent(event, proposal, metadata.current)) this.#add({ ...entry, messages })
      } else if (event.kind === 'vhostDeleted') {
        const handles = directory.localHandles().filter(({ record }) => record.vhost === event.vhost.name)
        const counts = new Map<string, number>(handles.map(({ record, messageCount }) => [record.name, messageCount]))
        for (const entry of describeEvent(event, proposal, metadata.current)) {
          const messages = entry.kind === 'queue' ? (counts.get(entry.name) ?? 0) : 0
          if (messages > 0) this.#add({ ...entry, messages })
        }
      }
    }
  }

  /** Makes one last attempt for the waiting entries. */
  stop(): void {
    this.#timer?.cancel()
    this.#state = 'stopped'
    const waiting = [...this.#urgent.splice(0), ...this.#minor.splice(0)]
    while (waiting.length > 0)
      this.#options.metadata.propose(
        { kind: 'recordChanges', entries: waiting.splice(0, RECORDED_AT_ONCE_MAX) },
        () => {},
      )
  }

  #add(entry: ChangeEntry): void {
    const { metadata, log, reported } = this.#options
    reported(entry)
    if (this.#state === 'stopped' || !hasCapability(metadata.current.featureFlags, 'changeHistory')) return

    const isMinor = entry.error !== undefined || entry.isTemporary === true || entry.messages === 0
    if (isMinor) {
      if (this.#minor.length < RECORDED_AT_ONCE_MAX) this.#minor.push(entry)
      this.#wakeLater()
    } else if (this.#urgent.length < URGENT_MAX) {
      this.#urgent.push(entry)
      if (this.#state === 'idle') this.#propose()
    } else if (!this.#hasDropped) {
      this.#hasDropped = true
      log.warn('history of changes is incomplete: too many purges are waiting to be recorded', { limit: URGENT_MAX })
    }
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
    const urgent = this.#urgent.slice(0, RECORDED_AT_ONCE_MAX)
    const minor = this.#minor.slice(0, RECORDED_AT_ONCE_MAX - urgent.length)
    this.#state = urgent.length + minor.length === 0 ? 'idle' : 'proposing'
    if (this.#state === 'idle') return
    this.#options.metadata.propose({ kind: 'recordChanges', entries: [...urgent, ...minor] }, (outcome) =>
      this.#proposed(outcome, urgent.length, minor.length),
    )
  }

  #proposed(outcome: ProposeOutcome, urgentCount: number, minorCount: number): void {
    if (this.#state === 'stopped') return
    if (!outcome.ok && RETRIED.includes(outcome.error.kind)) {
      this.#state = 'retrying'
      this.#wakeLater()
      return
    }

    if (!outcome.ok) this.#options.log.warn('changes not recorded in the history', { reason: outcome.error.kind })
    this.#urgent = this.#urgent.slice(urgentCount)
    this.#minor = this.#minor.slice(minorCount)
    this.#hasDropped = false
    this.#state = 'idle'
    if (this.#urgent.length > 0) this.#propose()
    if (this.#minor.length > 0) this.#wakeLater()
  }
}
