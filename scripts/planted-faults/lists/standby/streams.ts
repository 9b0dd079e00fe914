/** Faults in the standby replicas of streams, and in the positions of their consumers after a promotion. */
import type { PlantedFault } from '../../planted-fault.ts'

const STREAMS = 'packages/streams/src'
const FEED = { file: `${STREAMS}/leader/standby-feed.ts`, test: `${STREAMS}/stream-standby.test.ts` }
const MARKS = { ...FEED, file: `${STREAMS}/standby/standby-marks.ts` }
const RESET = { file: `${STREAMS}/promotion-reset.ts`, test: `${STREAMS}/promotion-reset.test.ts` }

export const STANDBY_STREAM_FAULTS: readonly PlantedFault[] = [
  {
    ...FEED,
    name: 'standby-stream/receives-uncommitted-chunks',
    rules: ['STANDBY-STREAM-1'],
    original: 'return log.commitIndex',
    faulty: 'return log.endIndex',
  },
  {
    ...FEED,
    name: 'standby-stream/delays-the-commit-point',
    rules: ['STANDBY-STREAM-2'],
    file: `${STREAMS}/leader/stream-leader.ts`,
    original: 'Math.min(this.log.syncedIndex,',
    faulty: 'Math.min(this.#standbys[0]?.syncedIndex ?? this.log.syncedIndex,',
  },
  {
    ...FEED,
    name: 'standby-stream/ignores-the-window',
    rules: ['STANDBY-STREAM-3'],
    file: `${STREAMS}/standby/standby-window.ts`,
    original: 'return this.#unacknowledgedBytes >= WINDOW_BYTES',
    faulty: 'return false',
  },
  {
    ...FEED,
    name: 'standby-stream/backlog-ignores-the-rate',
    rules: ['STANDBY-STREAM-8'],
    original: 'this.#backlogEndIndex = this.confirmedIndex',
    faulty: '',
  },
  {
    ...MARKS,
    name: 'standby-stream/clean-before-the-sync',
    rules: ['STANDBY-STREAM-4'],
    original: 'open.awaited.set(stream, index)',
    faulty: 'open.awaited.delete(stream)',
  },
  {
    ...FEED,
    name: 'standby-stream/mark-omits-the-inherited-log',
    rules: ['STANDBY-STREAM-4'],
    original: 'Math.max(this.#source.inheritedIndex,',
    faulty: 'Math.max(0,',
  },
  {
    ...MARKS,
    name: 'standby-stream/marks-with-prepared-parts',
    rules: ['STANDBY-STREAM-5'],
    original: 'stream.preparedParts.whenEnded(markNow)',
    faulty: 'markNow()',
  },
  {
    ...MARKS,
    name: 'standby-stream/releases-every-mark',
    rules: ['STANDBY-STREAM-6'],
    original: 'stream.releaseMarks(releasedRound)',
    faulty: 'stream.releaseMarks(round)',
    test: RESET.test,
  },
  {
    ...FEED,
    name: 'standby-stream/lost-session-is-no-gap',
    rules: ['STANDBY-STREAM-7'],
    original: 'if (this.#isConnected) this.#marks.disconnected(this)',
    faulty: '',
  },
  {
    ...FEED,
    name: 'standby-stream/starts-over-with-a-valid-lag',
    rules: ['STANDBY-STREAM-9'],
    file: `${STREAMS}/replica/local-replica.ts`,
    original: 'if (isWhole) await this.prepareToDiscard(isWanted)',
    faulty: '',
  },
  {
    ...RESET,
    name: 'standby-stream/promotion-keeps-the-offsets',
    rules: ['PROMOTED-1'],
    original: 'node.released.indexIn(record.uid, log)',
    faulty: 'log.endIndex',
  },
  {
    ...RESET,
    name: 'standby-stream/every-leader-resets-the-offsets',
    rules: ['PROMOTED-2'],
    original: 'start.index >= promotedAt &&',
    faulty: 'false &&',
  },
  {
    ...RESET,
    name: 'standby-stream/promotion-resets-the-publishers',
    rules: ['PROMOTED-3'],
    original: '|| name === PARENT_END_STATE',
    faulty: '|| true',
  },
  {
    ...RESET,
    name: 'standby-stream/new-group-loses-its-start',
    rules: ['PROMOTED-4'],
    original: 'hadPosition ? undefined : now?.start',
    faulty: 'undefined',
  },
  {
    ...RESET,
    name: 'standby-stream/new-offset-is-deleted',
    rules: ['PROMOTED-5'],
    original: 'if (!hasPosition) offsets.set(name, BigInt(firstOffset - 1))',
    faulty: '',
  },
  {
    ...RESET,
    name: 'standby-stream/released-index-outlives-its-chunks',
    rules: ['RELEASED-2'],
    file: `${STREAMS}/replica/released-indexes.ts`,
    original: 'log.commonIndex([{ epoch, firstIndex: 0 }], index)',
    faulty: 'index',
  },
  {
    name: 'standby-stream/compaction-removes-released-offsets',
    rules: ['KEYS-4'],
    file: 'packages/storage/src/streams/upkeep/key-compaction.ts',
    original: 'keepsTracking ? tracked :',
    faulty: 'false ? tracked :',
    test: 'packages/storage/src/streams/upkeep/key-compaction.test.ts',
  },
  {
    name: 'standby-stream/shovel-keeps-an-unreleased-position',
    rules: ['SHOVEL-16'],
    file: 'packages/shovel/src/shovels/shovel-progress.ts',
    original: 'isPromoted ? afterPromotion(all, released) : all',
    faulty: 'all',
    test: 'packages/shovel/src/shovels/shovel-progress.test.ts',
  },
]
