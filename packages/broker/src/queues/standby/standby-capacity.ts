/**
 * Decides whether a standby member accepts messages, and how many settled ones it may withhold.
 *
 * CAPACITY-1 It accepts none during a memory alarm, on a full disk, or while its disk lags far behind the lanes.
 * CAPACITY-2 During a disk alarm it accepts only a small reserve, and no more than it withholds. Withheld messages are
 * freed only by clean rounds, so a standby that accepted nothing could never end an alarm that they have caused.
 */
import type { MessageLog } from '@warren/storage'

const WITHHELD_BYTES_MAX = 1_073_741_824
/** The withheld messages may take this part of the disk space that is left above the alarm's limit. */
const WITHHELD_SHARE = 0.5
/** A third of the default `disk_free_limit`. */
const RESERVE_BYTES = 16_777_216
/** No record is acknowledged, so only this limits the messages that wait for the disk. */
const UNSYNCED_BYTES_MAX = 67_108_864

/** The state of this node alone. The alarms of the primary site do not concern a standby member. */
export interface OwnResources {
  readonly hasMemoryAlarm: boolean
  readonly hasDiskAlarm: boolean
  /** The free disk space above the limit of the disk alarm. */
  readonly spareDiskBytes: number
}

const AMPLE: OwnResources = { hasMemoryAlarm: false, hasDiskAlarm: false, spareDiskBytes: Number.POSITIVE_INFINITY }

export class StandbyCapacity {
  /** The node replaces it. */
  resources = (): OwnResources => AMPLE
  readonly #messageLog: MessageLog
  #sampled = AMPLE
  /** The least size of the stored messages since the disk alarm began. */
  #alarmBytes = Number.POSITIVE_INFINITY
  #withheldBytes = 0

  constructor(messageLog: MessageLog) {
    this.#messageLog = messageLog
  }

  /** Hot. */
  get acceptsMessages(): boolean {
    const { isDiskFull, unsyncedBytes, liveBytes } = this.#messageLog
    if (this.#sampled.hasMemoryAlarm || isDiskFull || unsyncedBytes > UNSYNCED_BYTES_MAX) return false
    // A small reserve lets clean rounds end an alarm that withheld messages have caused.
    return liveBytes < this.#alarmBytes + Math.min(RESERVE_BYTES, this.#withheldBytes)
  }

  get hasDiskAlarm(): boolean {
    return this.#sampled.hasDiskAlarm
  }

  /** The limit of DEFER-4. */
  get withheldBytesMax(): number {
    const { hasDiskAlarm, spareDiskBytes } = this.#sampled
    if (hasDiskAlarm || this.#messageLog.isDiskFull) return 0
    return Math.min(WITHHELD_BYTES_MAX, (spareDiskBytes + this.#withheldBytes) * WITHHELD_SHARE)
  }

  /** Called at each mark and tick. */
  sample(withheldBytes: number): void {
    this.#sampled = this.resources()
    this.#withheldBytes = withheldBytes

    const { liveBytes } = this.#messageLog
    this.#alarmBytes = this.#sampled.hasDiskAlarm ? Math.min(this.#alarmBytes, liveBytes) : Number.POSITIVE_INFINITY
  }
}
