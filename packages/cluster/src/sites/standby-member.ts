/**
 * The duties of a node whose application runs as a standby member (decision 0069).
 *
 * LEARNER-1 A standby member never announces itself as running. It therefore holds no lease, and no partition policy
 * applies to it: it neither pauses nor starts a lineage when the primary site is away.
 * LEARNER-2 It starts from its own Raft log, without a leader (membership/start-up.ts).
 * LEARNER-3 It stores its commit index before it applies the entries (consensus/raft-driver.ts). A start without a
 * leader would otherwise have older metadata than the message log, and would discard the messages of newer queues.
 * LEARNER-4 No primary node waits for a standby member, or counts it in a decision.
 * LEARNER-5 An application keeps the role in which it has started. A change of the primary site restarts it
 * (membership/own-standing.ts).
 * LEARNER-6 A member that has left another lineage records its start only after it has merged its definitions. Until
 * then, the Raft leader keeps the changes that the merge must be compared with.
 * LEARNER-7 Its own log cannot show that its data directory was restored (RESTORED-1). So it records its start only after
 * it has repeated that check with current metadata.
 */
import { FEATURE_FLAG_NAMES } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'

/** Longer than an election, during which requests should wait. */
const CUT_OFF_MS = 2000
const ANNOUNCE_AGAIN_MS = 2000

/** Checks this start against the current metadata. `failed`: the result could not be stored. */
export type CheckStart = (done: (result: 'passed' | 'restored' | 'failed') => void) => void

interface StandbyMemberOptions {
  readonly checkStart?: CheckStart | undefined
  onCutOff(): void
  /** The application must restart. */
  onRestored(): void
}

export class StandbyMember {
  /** The member has left another lineage, and records its start only after it has merged its definitions. */
  isMerging = false
  readonly #host: ClusterHost
  readonly #options: StandbyMemberOptions
  /** Undefined once the check has passed. */
  #checkStart: CheckStart | undefined
  #ledAtMs: number | undefined = undefined
  #isCutOff = false
  #announceAtMs = 0

  constructor(host: ClusterHost, options: StandbyMemberOptions) {
    this.#host = host
    this.#options = options
    this.#checkStart = options.checkStart
  }

  /** Whether no leader has been reachable for a while. Proposals and read barriers then fail at once. */
  get isCutOff(): boolean {
    return this.#isCutOff && !this.#host.hasLeader()
  }

  /** Called at each tick once the node has started as a standby member. */
  tick(nowMs: number): void {
    const hasLeader = this.#host.hasLeader()
    if (hasLeader || this.#ledAtMs === undefined) this.#ledAtMs = nowMs
    this.#setCutOff(nowMs - this.#ledAtMs >= CUT_OFF_MS)
    if (!hasLeader || this.isMerging || nowMs < this.#announceAtMs) return
    if (this.#checkStart === undefined) this.#announce()
    else this.#check(this.#checkStart)
  }

  /** Checks with current metadata whether the data directory was restored, which the own log cannot show. */
  #check(checkStart: CheckStart): void {
    const checked: Parameters<CheckStart>[0] = (result) => {
      if (result === 'passed') this.#checkStart = undefined
      if (result === 'restored') this.#options.onRestored()
      else this.#announceAtMs = result === 'passed' ? 0 : this.#host.clock.nowMs() + ANNOUNCE_AGAIN_MS
    }
    this.#announceAtMs = Number.POSITIVE_INFINITY
    this.#host.barrier((error) => (error === undefined ? checkStart(checked) : checked('failed')))
  }

  #setCutOff(isCutOff: boolean): void {
    const { log } = this.#host
    if (isCutOff === this.#isCutOff) return
    this.#isCutOff = isCutOff
    if (!isCutOff) {
      log.info('the primary site is reachable again')
      return
    }

    log.warn('the primary site is unreachable or has no metadata quorum: this standby node receives no changes')
    this.#options.onCutOff()
  }

  /** Proposes `standbyUp` until the metadata has this incarnation. */
  #announce(): void {
    const { self, metadata, clock, log } = this.#host
    const { id: node, incarnation, host, clusterPort, amqpPort, version, featureFlags = FEATURE_FLAG_NAMES } = self
    const record = metadata.member(node)
    if (record === undefined || record.incarnation >= incarnation) return

    this.#announceAtMs = Number.POSITIVE_INFINITY
    const facts = { host, clusterPort, amqpPort, version, featureFlags }
    this.#host.propose({ kind: 'standbyUp', node, incarnation, ...facts }, (outcome) => {
      this.#announceAtMs = clock.nowMs() + ANNOUNCE_AGAIN_MS
      if (outcome.ok || outcome.error.kind === 'unavailable') return
      log.error('the cluster refused the start of this standby node: retrying', { reason: outcome.error.kind })
    })
  }
}
