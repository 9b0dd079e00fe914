/** Faults in the standby replicas of queues. */
import type { PlantedFault } from '../../planted-fault.ts'

const FEED = 'packages/broker/src/queues/standby/member-feed.ts'
const FEEDS = 'packages/broker/src/queues/standby/standby-feeds.ts'
const DEFERRED = 'packages/broker/src/queues/standby/deferred-changes.ts'
const PEER = 'packages/broker/src/queues/standby/primary-peer.ts'
const REPLICAS = 'packages/broker/src/queues/standby/standby-replicas.ts'
const COPY = 'packages/broker/src/queues/standby/standby-copy.ts'
const CAPACITY = 'packages/broker/src/queues/standby/standby-capacity.ts'
const FEED_TEST = 'packages/broker/src/queues/standby/member-feed.test.ts'
const REPLICA_TEST = 'packages/broker/src/queues/standby/standby-replicas.test.ts'
const SITE_TEST = 'packages/broker/src/queues/standby/site-change.test.ts'

export const STANDBY_REPLICA_FAULTS: readonly PlantedFault[] = [
  {
    name: 'standby-replica/sends-no-transient-messages-in-a-switchover',
    rules: ['QUEUEFEED-2'],
    file: FEEDS,
    original: 'if (!(isLogged || this.copiesAll)) return',
    faulty: 'if (!isLogged) return',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/buffers-for-a-frozen-standby',
    rules: ['QUEUEFEED-1', 'QUEUEFEED-5'],
    file: FEED,
    original: 'lane !== undefined && lane.waitingBytes <= this.#host.waitingBytesMax + exemptBytes',
    faulty: 'lane !== undefined',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/is-clean-while-filling',
    rules: ['QUEUEFEED-3'],
    file: FEED,
    original: 'const isBehind = this.#waiting.size + this.#catchUps.size > 0',
    faulty: 'const isBehind = this.#waiting.size > 0',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/is-clean-while-listing',
    rules: ['QUEUEFEED-7'],
    file: FEED,
    original: 'this.#catchUps.size > 0 || this.#unlisted !== undefined',
    faulty: 'this.#catchUps.size > 0',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/fills-without-a-window',
    rules: ['QUEUEFEED-4'],
    file: FEED,
    original: ' || this.#bulkBytes - this.#synced.bulkBytes >= WINDOW_BYTES',
    faulty: '',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/is-clean-after-a-gap',
    rules: ['QUEUEMARK-1'],
    file: FEEDS,
    original: 'isComplete && this.#gaps === gapsBefore',
    faulty: 'isComplete',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/marks-before-commit-parts-end',
    rules: ['QUEUEMARK-2'],
    file: FEEDS,
    original: 'if (pending.length === 0) {',
    faulty: 'if (pending.length >= 0) {',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/counts-no-gap-for-a-lost-leadership',
    rules: ['QUEUEMARK-3'],
    file: FEEDS,
    original: 'before.leader === nodeId ? standbysOf(before) : []',
    faulty: '[]',
    test: FEED_TEST,
  },
  {
    name: 'standby-replica/releases-every-marked-change',
    rules: ['DEFER-1'],
    file: DEFERRED,
    original: 'batch.round > releasedRound) // DEFER-1',
    faulty: 'batch.round > (releasedRound > 0 ? round - 1 : 0))',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/keeps-the-changes-of-an-earlier-session',
    rules: ['DEFER-2'],
    file: DEFERRED,
    original: '    this.discard(copy.uid)\n',
    faulty: '',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/keeps-deleted-notes',
    rules: ['DEFER-3'],
    file: DEFERRED,
    original: 'if (isVoid) changes.notes.delete(key)',
    faulty: 'if (isVoid) changes.notes.set(key, text)',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/lets-a-promotion-repeat-a-commit',
    rules: ['DEFER-5'],
    file: DEFERRED,
    original: 'if (announcesMessages(note)) this',
    faulty: 'if (false) this',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/drops-protected-messages',
    rules: ['DEFER-4'],
    file: DEFERRED,
    original: 'copy.protectedIndex = replica.lastIndex',
    faulty: 'copy.protectedIndex = 0',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/answers-before-the-sync',
    rules: ['ANSWER-1'],
    file: PEER,
    original: 'if (!isSynced || !hasMetadata) return',
    faulty: 'if (!hasMetadata) return',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/answers-before-the-metadata',
    rules: ['ANSWER-1'],
    file: PEER,
    original: 'if (!isSynced || !hasMetadata) return',
    faulty: 'if (!isSynced) return',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/hides-discarded-messages',
    rules: ['ANSWER-2', 'STANDBYCOPY-2'],
    file: REPLICAS,
    original: 'peer.lacks(copy.uid) // STANDBYCOPY-2',
    faulty: '',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/applies-notes-at-once',
    rules: ['STANDBYCOPY-1'],
    file: REPLICAS,
    original: 'this.deferred.note(peer.node, copy, inMirrorTime(note, peer.aheadMs))',
    faulty: 'this.replicaOf(copy).notes.set(...inMirrorTime(note, peer.aheadMs))',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/applies-stale-messages-at-once',
    rules: ['STANDBYCOPY-1'],
    file: REPLICAS,
    original: 'const missing = opened.alive.without(have)',
    faulty: 'const missing = opened.alive.without(have)\n    replica.settle(stale)',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/notes-no-hole-during-a-copy',
    rules: ['RECEIVED-1'],
    file: COPY,
    original: 'replica.notes.set(NOTES.standbyReceived, receivedText(limit))',
    faulty: '',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/accepts-nothing-during-a-disk-alarm',
    rules: ['CAPACITY-2'],
    file: CAPACITY,
    original: ' + Math.min(RESERVE_BYTES, this.#withheldBytes)',
    faulty: '',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/releases-its-messages-as-strays',
    rules: ['STANDBYCOPY-4'],
    file: 'packages/broker/src/queues/directory/roles/unclaimed-messages.ts',
    original: 'keepsCopy(record, nodeId)',
    faulty: '(keepsCopy(record, nodeId) && record.standby !== nodeId)',
    test: REPLICA_TEST,
  },
  {
    name: 'standby-replica/logs-no-watermark-at-a-switchover',
    rules: ['STANDBYCOPY-3'],
    file: REPLICAS,
    original: 'if (!isSwitchedOver || copy.watermark === undefined) return',
    faulty: 'if (isSwitchedOver || copy.watermark === undefined) return',
    test: SITE_TEST,
  },
  {
    name: 'standby-replica/keeps-no-watermark-for-transient-messages',
    rules: ['QUEUEFEED-6'],
    file: 'packages/broker/src/queues/leader/pump/delivery-notes.ts',
    original:
      'if (this.#queue.record.standby !== undefined && this.#queue.standby.copiesAll) return true // QUEUEFEED-6',
    faulty: '',
    test: SITE_TEST,
  },
  {
    name: 'standby-replica/forgets-the-received-index',
    rules: ['RECEIVED-2'],
    file: 'packages/broker/src/queues/records/notes/standby-notes.ts',
    original: 'messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, NOTES.siteChange, text)',
    faulty: '',
    test: SITE_TEST,
  },
]
