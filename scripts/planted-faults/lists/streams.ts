/** Faults in the stream log, in stream replication and in consumer groups. */
import type { PlantedFault } from '../planted-fault.ts'

const LOG = 'packages/storage/src/streams'
const STORE_TEST = `${LOG}/stream-store.test.ts`
const CRASH_TEST = 'packages/sim/src/disk/stream-log-crash.test.ts'

export const STREAM_FAULTS: readonly PlantedFault[] = [
  {
    name: 'stream/log-skips-the-sync',
    file: `${LOG}/files/stream-directory.ts`,
    original: 'file.sync((syncError) =>',
    faulty: ';((done) => done(undefined))((syncError) =>',
    test: CRASH_TEST,
  },
  {
    name: 'stream/recovery-trusts-the-page-cache',
    file: `${LOG}/log/log-recovery.ts`,
    original: 'await directory.use(last, (file) => writeAndSync(file, [run.bytes], run.start.position))',
    faulty: '',
    test: CRASH_TEST,
  },
  {
    name: 'stream/truncated-chunks-stay-on-disk',
    file: `${LOG}/log/log-writer.ts`,
    original: 'await directory.use(last, (file) => file.truncate(end.position))',
    faulty: '',
    test: CRASH_TEST,
  },
  {
    name: 'stream/truncation-keeps-tracking-entries',
    file: `${LOG}/log/log-writer.ts`,
    original: 'this.durable = await this.#replay.atEnd(this.#last())',
    faulty: 'this.durable.moveTo(this.#last().end)',
    test: STORE_TEST,
  },
  {
    name: 'stream/retention-passes-the-commit-index',
    file: `${LOG}/upkeep/retention.ts`,
    original: ' || oldest.end.index > commitIndex',
    faulty: '',
    test: STORE_TEST,
  },
  {
    name: 'stream/compaction-uses-uncommitted-keys',
    file: `${LOG}/upkeep/key-compaction.ts`,
    original: '.filter((segment) => segment.end.index <= commitIndex)',
    faulty: '',
    test: CRASH_TEST,
  },
  {
    name: 'stream/compaction-drops-the-start-of-an-epoch',
    file: `${LOG}/upkeep/key-compaction.ts`,
    original: 'this.#epochStarts.has(chunkFirstIndex(buffer, at))',
    faulty: 'false',
    test: CRASH_TEST,
  },
  {
    name: 'stream/recovery-keeps-replaced-segments',
    file: `${LOG}/log/log-recovery.ts`,
    original: 'if (segments.at(-1)?.replaces(segment) !== true) segments.push(segment)',
    faulty: 'segments.push(segment)',
    test: CRASH_TEST,
  },
  {
    name: 'stream/damaged-entries-are-delivered',
    file: 'packages/codec/src/chunks/chunk.ts',
    original: "? 'valid' : 'damagedEntries'",
    faulty: "? 'valid' : 'valid'",
    test: STORE_TEST,
  },
]
