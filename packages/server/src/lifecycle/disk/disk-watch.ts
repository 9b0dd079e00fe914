/** Times the operations on a data directory, and probes it on request. */
import type { DiskActivity, DiskSample } from '@warren/cluster'
import { type Clock, type Disk, type DiskDone, type DiskFile, errorMessage, type Log } from '@warren/kernel'

/** A start removes the files with this suffix. */
const PROBE_FILE = 'disk-probe.tmp'
const PROBE_BYTES = 512
/** 50 MB/s. A large write that is at least this fast shows no fault, however long it takes. */
const HEALTHY_BYTES_PER_MS = 50_000

/** The errors with which a disk refuses all writes. Others, such as a lack of file descriptors, say nothing about it. */
const UNWRITABLE_CODES: ReadonlySet<unknown> = new Set(['EROFS', 'EIO', 'EACCES', 'EPERM'])

type OperationKind = 'write' | 'sync' | 'read'

/** Reused, so that timing a write allocates nothing. */
class Operation {
  kind: OperationKind = 'write'
  startedMs = 0
  /** The part of its duration that does not count against the disk. */
  excusedMs = 0
  /** Undefined while the object is unused. */
  done: DiskDone | undefined = undefined
  readonly finish: DiskDone

  constructor(onFinished: (operation: Operation, hasFailed: boolean) => void) {
    this.finish = (error) => {
      const { done } = this
      this.done = undefined
      onFinished(this, error !== undefined)
      done?.(error)
    }
  }

  delayMs(nowMs: number): number {
    return Math.max(0, nowMs - this.startedMs - this.excusedMs)
  }
}

export class DiskWatch implements DiskActivity {
  readonly #disk: Disk
  readonly #clock: Clock
  readonly #log: Log
  /** As many as were ever unfinished at once. */
  readonly #operations: Operation[] = []
  readonly #unused: Operation[] = []
  #finishedCount = 0
  #finishedMs = 0
  #syncMs = 0
  #writtenAtMs: number
  #otherCount = 0
  #probeFile: DiskFile | undefined = undefined
  #probing: Promise<void> | undefined = undefined
  #writeFailure: string | undefined = undefined

  constructor(disk: Disk, clock: Clock, log: Log) {
    this.#disk = disk
    this.#clock = clock
    this.#log = log
    this.#writtenAtMs = clock.nowMs() // The start has just stored its incarnation.
  }

  /** Hot. Returns the callback that ends the operation, and then calls `done`. */
  begin(kind: OperationKind, bytes: number, done: DiskDone): DiskDone {
    const operation = this.#unused.pop() ?? this.#newOperation()
    operation.kind = kind
    operation.startedMs = this.#clock.nowMs()
    operation.excusedMs = bytes / HEALTHY_BYTES_PER_MS
    operation.done = done
    return operation.finish
  }

  /** Like `begin`, for an operation that has returned a promise. */
  time<Value>(kind: OperationKind, bytes: number, result: Promise<Value>): Promise<Value> {
    const finish = this.begin(kind, bytes, () => {})
    result.then(() => finish(undefined), finish)
    return result
  }

  /** For an operation of many steps, whose duration says nothing about the disk. */
  count<Value>(result: Promise<Value>): Promise<Value> {
    this.#otherCount += 1
    const settled = (): void => {
      this.#otherCount -= 1
    }
    result.then(settled, settled)
    return result
  }

  sample(stalledMs: number): DiskSample {
    const nowMs = this.#clock.nowMs()
    let pendingMs: number | undefined
    for (const operation of this.#operations) {
      if (operation.done === undefined) continue
      operation.excusedMs += Math.min(stalledMs, nowMs - operation.startedMs)
      pendingMs = Math.max(pendingMs ?? 0, operation.delayMs(nowMs))
    }

    const finishedMs = this.#finishedCount === 0 ? undefined : Math.max(0, this.#finishedMs - stalledMs)
    const syncMs = this.#syncMs
    this.#finishedCount = 0
    this.#finishedMs = 0
    this.#syncMs = 0
    return {
      pendingMs,
      finishedMs,
      syncMs,
      writtenAtMs: this.#writtenAtMs,
      hasOtherWork: this.#otherCount > 0,
      writeFailure: this.#writeFailure,
    }
  }

  probe(): void {
    // The file has no data to lose, so its failure does not stop the node.
    this.#probing ??= this.time('write', 0, this.#writeProbe())
      .catch((error: unknown) => this.#probeFailed(error))
      .finally(() => {
        this.#probing = undefined
      })
  }

  /** Call after the last probe has begun. */
  async close(): Promise<void> {
    await this.#probing
    if (this.#probeFile === undefined) return
    await this.#probeFile.close()
    await this.#disk
      .remove(PROBE_FILE)
      .catch((error: unknown) => this.#log.debug('disk probe not removed', { reason: errorMessage(error) }))
  }

  async #writeProbe(): Promise<void> {
    this.#probeFile ??= await this.#disk.open(PROBE_FILE, 'create')
    const file = this.#probeFile
    await whenDone((done) => file.write([new Uint8Array(PROBE_BYTES)], 0, done))
    await whenDone((done) => file.sync(done))
  }

  #probeFailed(error: unknown): void {
    const reason = errorMessage(error)
    if (!isUnwritable(error)) {
      this.#log.debug('disk probe failed', { reason })
      return
    }
    if (this.#writeFailure === undefined)
      this.#log.error('data directory is not writable: readiness checks fail, and the next write stops the node', {
        reason,
      })
    this.#writeFailure = reason
  }

  #newOperation(): Operation {
    const operation = new Operation((finished, hasFailed) => this.#finished(finished, hasFailed))
    this.#operations.push(operation)
    return operation
  }

  #finished(operation: Operation, hasFailed: boolean): void {
    const { kind, startedMs } = operation
    const nowMs = this.#clock.nowMs()
    this.#finishedCount += 1
    this.#finishedMs = Math.max(this.#finishedMs, operation.delayMs(nowMs))
    if (kind !== 'read') this.#syncMs = Math.max(this.#syncMs, nowMs - startedMs)
    if (kind === 'write' && !hasFailed) {
      this.#writtenAtMs = Math.max(this.#writtenAtMs, startedMs)
      this.#writeFailure = undefined
    }
    this.#unused.push(operation)
  }
}

function isUnwritable(error: unknown): boolean {
  if (!Error.isError(error)) return false
  return ('code' in error && UNWRITABLE_CODES.has(error.code)) || isUnwritable(error.cause)
}

function whenDone(start: (done: DiskDone) => void): Promise<void> {
  return new Promise((resolve, reject) => start((error) => (error === undefined ? resolve() : reject(error))))
}
