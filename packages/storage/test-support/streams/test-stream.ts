// One stream on a recording disk, with round sizes: a chunk has 100 bytes, a segment five chunks after its header of 12
// bytes, and the index a seek point for every second chunk.
import { crc32 } from 'node:zlib'
import type { TrackingEntry } from '@warren/codec'
import { present } from '@warren/kernel'
import type { StreamLog, StreamSettings, StreamStore, StreamStoreOptions } from '../../src/index.ts'
import { SegmentIndex } from '../../src/streams/files/segment-index.ts'
import { RecordingDisk, shortName } from '../messages/recording-disk.ts'
import { append, readAll, settled, TestStore } from './test-store.ts'

/** The calls that change the disk. */
export const CHANGES: RegExp = /^(?!open|read|close)/
export const ONE_SEGMENT = { segmentBytes: 1e9 }
const MESSAGE_BYTES = 32

export function padded(message: string): string {
  return message.padEnd(MESSAGE_BYTES)
}

export class TestStream {
  readonly site: TestStore = new TestStore()
  readonly disk: RecordingDisk = new RecordingDisk()
  /** By index, for chunks that `append` has added. */
  readonly chunks: Buffer[] = []
  readonly settings: StreamSettings
  readonly #options: Partial<StreamStoreOptions>
  #opened: { readonly store: StreamStore; readonly log: StreamLog } | undefined = undefined

  /** Returns a stream with `count` synced, uncommitted chunks. Their disk calls are not recorded. */
  static async of(
    count: number,
    settings: Partial<StreamSettings> = {},
    options: Partial<StreamStoreOptions> = {},
  ): Promise<TestStream> {
    const stream = new TestStream({ segmentBytes: 512, ...settings }, { indexIntervalBytes: 200, ...options })
    await stream.restart()
    await stream.add(count)
    stream.disk.takeCalls()
    return stream
  }

  private constructor(settings: StreamSettings, options: Partial<StreamStoreOptions>) {
    this.settings = settings
    this.#options = options
    const { disk } = this.site
    const create = disk.subdirectory.bind(disk)
    disk.subdirectory = (name) => create(name).then((other) => (name === 's' ? this.disk : other))
  }

  get store(): StreamStore {
    return present(this.#opened).store
  }

  get log(): StreamLog {
    return present(this.#opened).log
  }

  /** Opens the stream in a new store without closing the old one, as after a crash of the process. */
  async restart(): Promise<void> {
    const store = await this.site.open(this.#options)
    this.#opened = { store, log: await store.openLog('s', this.settings) }
  }

  async closeAndRestart(): Promise<void> {
    await this.store.close()
    await this.restart()
  }

  /** Appends a chunk with one message, by default its offset. */
  append(message: string = String(this.log.endOffset), tracking: TrackingEntry[] = [], epoch = 1): void {
    const index = this.log.endIndex
    this.chunks[index] = append(this.log, [padded(message)], tracking, epoch)
  }

  /** Appends chunks one second apart, and syncs them. */
  async add(count: number): Promise<void> {
    for (let n = 0; n < count; n += 1) {
      this.site.nowMs += 1000
      this.append()
    }
    await this.flush()
  }

  flush(): Promise<void> {
    this.log.flush()
    return settled()
  }

  async maintain(rounds = 1): Promise<void> {
    for (let round = 0; round < rounds; round += 1) {
      this.store.maintain()
      await settled()
    }
  }

  freeSpace(): Promise<void> {
    this.site.disk.bytesMax = Number.POSITIVE_INFINITY
    return settled()
  }

  /** Returns the messages, and each damaged range as `first-end`. */
  async read(offset = 0): Promise<string> {
    const items = (await readAll(this.log, offset)).map((item) =>
      typeof item === 'string' ? item.replace(/^\d+ /, '').trim() : `${item.firstIndex}-${item.endIndex}`,
    )
    return items.join(' ')
  }

  /** The names of the files as `RecordingDisk` shortens them. */
  files(pattern = /./): string[] {
    return [...this.disk.files.keys()]
      .sort()
      .map(shortName)
      .filter((name) => pattern.test(name))
  }

  fullName(name: string): string {
    return present([...this.disk.files.keys()].find((full) => shortName(full) === name))
  }

  bytesOf(name: string): Buffer {
    return present(this.disk.files.get(this.fullName(name)))
  }

  /** Replaces a file, or deletes it. */
  setFile(name: string, bytes: Buffer | undefined): void {
    if (bytes === undefined) this.disk.files.delete(this.fullName(name))
    else this.disk.files.set(this.fullName(name), bytes)
  }

  /** The indexes of the seek points in an index file. */
  points(name: string): (number | undefined)[] {
    const index = new SegmentIndex(this.bytesOf(name), crc32)
    return Array.from({ length: index.slots }, (_, slot) => index.from(slot)?.index)
  }

  /** Flips a bit of a stored chunk, by default in its message. */
  damage(index: number, at = 60): void {
    const chunk = present(this.chunks[index])
    const segment = present([...this.disk.files.values()].find((bytes) => bytes.includes(chunk)))
    const position = segment.indexOf(chunk) + at
    segment.writeUInt8(segment.readUInt8(position) ^ 1, position)
  }
}
