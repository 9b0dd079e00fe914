/**
 * Appends log lines to a file, and rotates it. The path is checked before each line, so logrotate or another process
 * may rename, truncate or delete the file at any time. `write` blocks, so a `LogThread` calls it.
 */
import {
  closeSync,
  constants,
  createReadStream,
  createWriteStream,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { LogRotation, RotationSchedule } from '@warren/config'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
/** The path may name a pipe, which must not block the node. */
const APPEND = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK
const FILE_MODE = 0o640
const SUFFIXES = ['', '.gz']

export class LogFile {
  readonly #path: string
  readonly #rotation: LogRotation
  readonly #onProblem: (error: unknown) => void
  #open: { readonly descriptor: number; readonly inode: number } | undefined
  #isCompressing = false
  /** The schedule is checked once in each minute. */
  #checkedMinute = 0

  constructor(path: string, rotation: LogRotation, onProblem: (error: unknown) => void) {
    this.#path = path
    this.#rotation = rotation
    this.#onProblem = onProblem
  }

  /** Throws if the file cannot be written. */
  write(line: string): void {
    const stats = statSync(this.#path, { throwIfNoEntry: false })
    const isDue = stats !== undefined && this.#checkRotation(stats)
    if (isDue || stats?.ino !== this.#open?.inode) this.close()
    if (isDue) this.#rotate()

    if (this.#open === undefined) {
      mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 }) // This may create the data directory.
      const descriptor = openSync(this.#path, APPEND, FILE_MODE)
      this.#open = { descriptor, inode: fstatSync(descriptor).ino }
    }
    writeFileSync(this.#open.descriptor, line)
  }

  close(): void {
    const open = this.#open
    this.#open = undefined
    if (open !== undefined) closeSync(open.descriptor)
  }

  /** Returns true if the file must be rotated before the next line. */
  #checkRotation(stats: Stats): boolean {
    if (!stats.isFile() || stats.size === 0 || this.#isCompressing) return false
    const { bytesMax, schedule } = this.#rotation
    if (bytesMax > 0 && stats.size >= bytesMax) return true

    const nowMs = Date.now()
    const minute = Math.floor(nowMs / MINUTE_MS)
    if (schedule === undefined || minute === this.#checkedMinute) return false
    this.#checkedMinute = minute
    return stats.mtimeMs < lastScheduledMs(schedule, nowMs)
  }

  #rotate(): void {
    const { count, compresses } = this.#rotation
    const path = this.#path
    if (count === 0) {
      rmSync(path, { force: true })
      return
    }

    // Only the files below the first gap move, so a rotation that keeps failing does not push the others out.
    const existing = (number: number): string[] => SUFFIXES.filter((suffix) => existsSync(`${path}.${number}${suffix}`))
    let last = 0
    while (last < count - 1 && existing(last).length > 0) last += 1
    for (const suffix of existing(last)) rmSync(`${path}.${last}${suffix}`)
    for (let number = last; number > 0; number -= 1)
      for (const suffix of existing(number - 1))
        renameSync(`${path}.${number - 1}${suffix}`, `${path}.${number}${suffix}`)
    renameSync(path, `${path}.0`)
    if (compresses) void this.#compress(`${path}.0`)
  }

  /** The original stays until its copy is complete. */
  async #compress(path: string): Promise<void> {
    this.#isCompressing = true
    try {
      await pipeline(createReadStream(path), createGzip(), createWriteStream(`${path}.gz`, { mode: FILE_MODE }))
      await rm(path)
    } catch (error) {
      this.#onProblem(error)
    }
    this.#isCompressing = false
  }
}

/** The latest time of the schedule up to `nowMs`. A month that lacks the day uses its last day. */
export function lastScheduledMs({ minute, hour, weekday, day }: RotationSchedule, nowMs: number): number {
  const now = new Date(nowMs)
  if (hour === undefined) {
    const timeMs = now.setMinutes(minute, 0, 0)
    return timeMs <= nowMs ? timeMs : timeMs - HOUR_MS
  }
  for (let daysAgo = 0; ; daysAgo += 1) {
    const time = new Date(now.getFullYear(), now.getMonth(), now.getDate() - daysAgo, hour, minute)
    const lastDay = new Date(time.getFullYear(), time.getMonth() + 1, 0).getDate()
    const isDay = day === undefined || time.getDate() === (day === 'last' ? lastDay : Math.min(day, lastDay))
    if (isDay && (weekday === undefined || time.getDay() === weekday) && time.getTime() <= nowMs) return time.getTime()
  }
}
