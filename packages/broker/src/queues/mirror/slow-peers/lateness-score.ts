/** Judges the timed acknowledgements of one peer. `PeerLateness` takes the samples, and states the rules. */

/** LATE-2. A healthy node in another region is later than the others, and must stay in sync. */
export const TOLERATED_MS = 100
/** LATE-2. Equal disks differ by a sync or two, depending on when a message arrives. */
const TOLERATED_FACTOR = 3
/** LATE-2. A healthy follower works through a full lane in less time. */
const FAR_BEHIND_MS = 1_000
const FAR_BEHIND_FACTOR = 10
/** LATE-3. The most that one sample adds. */
const SAMPLE_MS_MAX = 400
/** LATE-3. Two long delays, or about a second of short ones. */
const EXCLUSION_MS = 750
/** A sample that is on time subtracts this part of the time since the previous one, up to a limit. */
const RECOVERY_PART = 0.1
const RECOVERY_MS_MAX = 100
/** The weight of the latest sample in a mean. */
const MEAN_WEIGHT = 1 / 8
/** The first probation of an excluded peer. It doubles with each relapse. */
const PROBATION_MS_MIN = 30_000
const PROBATION_MS_MAX = 960_000
/** LATE-7. Longer than a sample, and than the pause in which a full lane empties. */
const STILL_LATE_MS = 20_000
/** An exclusion this long after the last readmission is no relapse. */
const RELAPSE_MS = 3_600_000

export class LatenessScore {
  isExcluded = false
  exclusions = 0
  /** The recent mean of the time by which the peer has acknowledged after the majority. */
  meanLatenessMs = 0
  /** Whether the last complete sample was later than load can explain. */
  isFarBehind = false
  probationMs = PROBATION_MS_MIN
  /** Set by every acknowledgement. The samples of one uninterrupted silence count as one (LATE-3). */
  hasAnswered = true
  #scoreMs = 0
  /** The part of the score that the current sample has added. */
  #addedMs = 0
  #isSampleLate = false
  #meanMajorityMs = 0
  #sampledAtMs = 0
  #lateAtMs = 0
  #readmittedAtMs = Number.NEGATIVE_INFINITY

  get isSuspected(): boolean {
    return this.#scoreMs > 0 && !this.isExcluded
  }

  get isOnTime(): boolean {
    return this.#scoreMs < EXCLUSION_MS / 4
  }

  get deservesExclusion(): boolean {
    return this.#scoreMs >= EXCLUSION_MS && !this.isExcluded
  }

  /** LATE-7. A few seconds of timely acknowledgements end this, long before the probation ends. */
  isStillLate(nowMs: number): boolean {
    return this.isExcluded && this.#scoreMs > SAMPLE_MS_MAX && nowMs - this.#lateAtMs < STILL_LATE_MS
  }

  beginSample(): void {
    if (this.hasAnswered) this.#addedMs = 0
    this.hasAnswered = false
    this.#isSampleLate = false
  }

  /** The majority took `majorityMs`, and the peer has taken `latenessMs` more so far. */
  observe(majorityMs: number, latenessMs: number, toleratedMs: number, nowMs: number): void {
    if (latenessMs <= Math.max(toleratedMs, TOLERATED_FACTOR * Math.max(majorityMs, this.#meanMajorityMs))) return
    const addedMs = Math.max(this.#addedMs, Math.min(latenessMs, SAMPLE_MS_MAX))
    this.#scoreMs = Math.min(EXCLUSION_MS, this.#scoreMs + addedMs - this.#addedMs)
    this.#addedMs = addedMs
    this.#isSampleLate = true

    // One delay does not restart a probation, just as it does not cause one.
    if (!this.isExcluded || this.#scoreMs > SAMPLE_MS_MAX) this.#lateAtMs = nowMs
  }

  /** The peer has acknowledged the sample. */
  endSample(majorityMs: number, latenessMs: number, nowMs: number): void {
    this.#meanMajorityMs += MEAN_WEIGHT * (majorityMs - this.#meanMajorityMs)
    this.meanLatenessMs += MEAN_WEIGHT * (latenessMs - this.meanLatenessMs)
    if (!this.#isSampleLate && this.#scoreMs > 0)
      this.excuse(Math.min(RECOVERY_MS_MAX, RECOVERY_PART * (nowMs - this.#sampledAtMs)))
    this.isFarBehind = latenessMs >= FAR_BEHIND_MS && latenessMs >= FAR_BEHIND_FACTOR * majorityMs
    this.#sampledAtMs = nowMs
  }

  excuse(ms = EXCLUSION_MS): void {
    this.#scoreMs = Math.max(0, this.#scoreMs - ms)
  }

  exclude(nowMs: number): void {
    const isRelapse = nowMs - this.#readmittedAtMs < RELAPSE_MS
    this.probationMs = isRelapse ? Math.min(PROBATION_MS_MAX, 2 * this.probationMs) : PROBATION_MS_MIN
    this.isExcluded = true
    this.exclusions += 1
  }

  readmit(nowMs: number): void {
    this.isExcluded = false
    this.#readmittedAtMs = nowMs
    this.excuse()
  }

  hasPassedProbation(nowMs: number): boolean {
    return this.isExcluded && nowMs - this.#lateAtMs >= this.probationMs
  }

  /** Forgets the measurements that are too old to say anything about the peer. */
  age(nowMs: number): void {
    if (this.isExcluded || nowMs - this.#lateAtMs < PROBATION_MS_MIN) return
    this.excuse()
    if (nowMs - this.#sampledAtMs >= PROBATION_MS_MIN) this.meanLatenessMs = 0
  }
}
