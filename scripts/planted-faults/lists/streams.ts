/** Faults in the stream log, in stream replication and in consumer groups. */
import type { PlantedFault } from '../planted-fault.ts'

const LOG = 'packages/storage/src/streams'
const BROKER = 'packages/broker/src/streams'
const SIMULATION = 'test/sim/stream.test.ts'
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
    test: STORE_TEST,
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
    test: STORE_TEST,
  },
  {
    name: 'stream/damaged-entries-are-delivered',
    file: 'packages/codec/src/chunks/chunk.ts',
    original: "? 'valid' : 'damagedEntries'",
    faulty: "? 'valid' : 'valid'",
    test: STORE_TEST,
  },
  {
    name: 'stream/commits-without-the-replicas',
    file: `${BROKER}/leader/stream-leader.ts`,
    original: 'safe = Math.min(safe, feed.acknowledged)',
    faulty: 'void feed',
    test: SIMULATION,
  },
  {
    name: 'stream/commits-past-damage-that-no-replica-has',
    file: `${BROKER}/replica/local-replica.ts`,
    original: ' || !this.maySkip(damage)',
    faulty: '',
    test: `${BROKER}/stream-replication.test.ts`,
  },
  {
    name: 'stream/replica-never-truncates',
    file: `${BROKER}/replica/local-replica.ts`,
    original: 'if (common >= log.endIndex && !isOutdated) return',
    faulty: 'if (!isOutdated) return',
    test: SIMULATION,
  },
  {
    name: 'stream/readers-pass-the-commit-point',
    file: `${BROKER}/replica/log-cursor.ts`,
    original: 'this.#reader, log.commitIndex,',
    faulty: 'this.#reader, log.endIndex,',
    test: SIMULATION,
  },
  {
    name: 'stream/resent-batch-is-stored-again',
    file: `${BROKER}/leader/chunk-intake.ts`,
    original: 'return incarnation !== last.incarnation || sequence > last.sequence',
    faulty: 'return true',
    test: SIMULATION,
  },
  {
    name: 'stream/named-publisher-is-not-deduplicated',
    file: `${BROKER}/leader/chunk-intake.ts`,
    original: '?? this.#leader.log.tracking.sequences.get(publisher) ',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'stream/group-commits-past-unacknowledged-messages',
    file: `${BROKER}/consuming/group-feed.ts`,
    original: 'const [position = this.cursor.position] = this.#unfinished',
    faulty: 'const { position } = this.cursor',
    test: SIMULATION,
  },
  {
    name: 'stream/member-lets-go-with-unsettled-messages',
    file: `${BROKER}/consuming/group-feed.ts`,
    original: 'if (this.#stopped === undefined || this.#unsettled > 0) return',
    faulty: 'if (this.#stopped === undefined) return',
    test: SIMULATION,
  },
  {
    name: 'stream/added-partition-overtakes-its-parent',
    file: `${BROKER}/consuming/parent-gate.ts`,
    original: 'next >= end',
    faulty: 'true',
    test: SIMULATION,
  },
  {
    name: 'stream/member-delivers-without-a-lease',
    file: `${BROKER}/groups/stream-groups.ts`,
    original: 'if (metadata.isCurrent(clock.nowMs())) return true',
    faulty: 'if (metadata) return true',
    test: 'packages/amqp/src/channel/delivering/stream-groups.test.ts',
  },
]
