/** Computes a stream's state from the nearest stored state and the chunks after it. */
import { chunkBytes, chunkEndIndex } from '@warren/codec'
import { CorruptLogError } from '../../corrupt-log-error.ts'
import type { LogDirectory } from '../files/log-directory.ts'
import type { SeekPoint } from '../files/seek-point.ts'
import type { StreamSegment } from '../files/segment.ts'
import { isDamage, scan, seek } from '../files/segment-scan.ts'
import { StreamState } from '../files/stream-state.ts'
import type { DamageList } from './damage-list.ts'

export class StateReplay {
  /** The segments whose damage a replay has skipped. The states after them may lack entries until it is repaired. */
  readonly incomplete = new Set<number>()
  readonly #directory: LogDirectory
  readonly #damage: DamageList

  constructor(directory: LogDirectory, damage: DamageList) {
    this.#directory = directory
    this.#damage = damage
  }

  /** If the segment's state file is damaged, the state is rebuilt from the previous segment. */
  async atStart(segment: StreamSegment): Promise<StreamState> {
    const { name, segments } = this.#directory
    const stored = await this.#directory.readState(segment, 'state')
    if (stored !== undefined) return stored
    const previous = segments[segments.indexOf(segment) - 1]
    if (previous !== undefined) return this.atEnd(previous)
    throw new CorruptLogError(`${name}/${segment.fileName('state')}`, 0, 'the stored offsets and sequences are lost')
  }

  async atEnd(segment: StreamSegment): Promise<StreamState> {
    return this.advance(await this.atStart(segment), segment, segment.start)
  }

  /** The state after the segment's chunks that end at or before `index`. Damaged chunks are skipped. */
  async within(segment: StreamSegment, index: number): Promise<StreamState> {
    const { state, from } = await this.#storedBefore(segment, index)
    for await (const run of scan(this.#directory, segment, from)) {
      for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) {
        if (chunkEndIndex(run.bytes, at) > index) return state
        state.apply(run.bytes, at)
      }
    }
    return state
  }

  /** Applies the chunks from `from` to the segment's end to `state`. */
  async advance(state: StreamState, segment: StreamSegment, from: SeekPoint): Promise<StreamState> {
    for await (const run of scan(this.#directory, segment, from)) {
      for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) state.apply(run.bytes, at)
      if (!isDamage(run)) continue
      this.incomplete.add(segment.start.index)
      this.#damage.report(run)
    }
    state.moveTo(segment.end)
    return state
  }

  /** The segment's checkpoint if it is not beyond `index`, and otherwise the state at the segment's start. */
  async #storedBefore(segment: StreamSegment, index: number): Promise<{ state: StreamState; from: SeekPoint }> {
    const checkpoint = await this.#directory.readState(segment, 'checkpoint')
    if (checkpoint !== undefined && checkpoint.index <= index) {
      const next = await seek(this.#directory, segment, (boundary) => boundary.index > checkpoint.index)
      if (next?.start.index === checkpoint.index) return { state: checkpoint, from: next.start }
    }

    const state = await this.atStart(segment).catch((error: unknown) => {
      if (error instanceof CorruptLogError) return new StreamState() // The segment's own entries are all that is left.
      throw error
    })
    return { state, from: segment.start }
  }
}
