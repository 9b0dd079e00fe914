/** Faults in the merge after a partition: access, limits that drop messages, and the deduplication of streams. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const MODEL_TEST = 'packages/model/src/merge-definition.test.ts'
const SIDES_TEST = 'packages/model/src/merge/many-sides.test.ts'
const STREAM_TEST = 'packages/streams/src/stream-salvage.test.ts'
const REPUBLISHER = 'packages/streams/src/salvage/stream-republisher.ts'

export const MERGE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn(
    'merge',
    'packages/cluster/src/partition/partition-merge.ts',
    'packages/cluster/src/partition/removed-side.test.ts',
    { 'side-joins-after-forgetting-a-change': ['!isRemoved && wouldLoseChanges(host, answer)', 'false', 'MERGE-1'] },
  ),
  ...faultsIn(
    'merge',
    'packages/cluster/src/partition/lost-definitions.ts',
    'packages/cluster/src/partition/lost-definitions.test.ts',
    { 'overtaken-deletion-is-not-repeated': ['rechecks < RECHECKS_MAX', 'false'] },
  ),
  ...faultsIn('merge', 'packages/model/src/merge/prepare-merge.ts', MODEL_TEST, {
    'late-node-restores-definitions': ['recent.sharedUpTo >= fork', 'false'],
    'change-of-a-copy-misses-the-original': ['withOwnUids(state, withoutKnown', '(withoutKnown'],
  }),
  ...faultsIn('merge', 'packages/model/src/merge/revoked-access.ts', MODEL_TEST, {
    'conflict-restores-a-deleted-user': ['isAnotherUser ? undefined : overriding', 'undefined', 'MERGE-2'],
    'conflict-restores-a-former-password': ['!formerPasswords.includes(own.passwordHash)', 'true'],
    'conflict-restores-a-tag': ['hasSameTags || command.tags.includes(tag)', 'true'],
    'conflict-restores-a-permission': ['restrictedPermissions(state, command)', 'undefined'],
    'merge-lifts-a-topic-restriction': ['changedAt >= since', 'false'],
  }),
  ...faultsIn('merge', 'packages/model/src/merge/revoked-access.ts', 'packages/model/src/users/old-password.test.ts', {
    'conflict-restores-an-old-password': ['isAnotherUser && !isFormer', 'true', 'MERGE-2'],
    'conflict-extends-an-overlap': ['Math.min(acceptedUntilMs', 'Math.max(acceptedUntilMs'],
  }),
  ...faultsIn('merge', 'packages/model/src/merge/revoked-by.ts', 'test/sim/metadata.test.ts', {
    'third-side-restores-a-former-password': ['new Set([...formerPasswords, ', 'new Set([', 'MERGE-6'],
  }),
  ...faultsIn('merge', 'packages/model/src/merge/carried-revocations.ts', SIDES_TEST, {
    'third-side-restores-a-tag': ['if (recent.hasLastChangeOf(merged)) return', 'if (true) return', 'MERGE-6'],
    'third-side-restores-a-permission-of-a-deleted-user': ['userDeletion ?? ', '', 'MERGE-6'],
    'third-side-restores-a-permission-in-a-deleted-vhost': [' ?? vhostDeletion', '', 'MERGE-6'],
  }),
  ...faultsIn('merge', 'packages/model/src/merge/revoked-access.ts', SIDES_TEST, {
    'password-that-each-side-replaced-stays': [
      'lost.passwordChangeId)) return NO_PASSWORD',
      'lost.passwordChangeId)) return own',
      'MERGE-6',
    ],
  }),
  ...faultsIn('merge', 'packages/model/src/state/recent-definitions.ts', SIDES_TEST, {
    'resolved-conflict-passes-for-the-losing-version': [', own + JOINED + seen.at(-1)]', ']', 'MERGE-6'],
  }),
  ...faultsIn('merge', 'packages/salvage/src/file-attempts.ts', 'packages/salvage/src/salvager.test.ts', {
    'republishes-under-a-stricter-limit': ['stricterLimit(limits, queue.settings) ?? queue', 'queue'],
  }),
  ...faultsIn('merge', 'packages/salvage/src/save-for-salvage.ts', 'packages/salvage/src/save-for-salvage.test.ts', {
    'queue-opens-under-a-stricter-limit': ['plan = { keepFrom: 0,', 'plan = { keepFrom: plan.keepFrom,'],
  }),
  ...faultsIn('merge', 'packages/salvage/src/history/lost-history.ts', 'test/sim/shared-limit.test.ts', {
    'two-queues-share-one-length-limit': ['sharing.length < 2', 'true'],
  }),
  ...faultsIn('merge', REPUBLISHER, 'test/sim/salvage.test.ts', {
    'stream-message-is-republished-twice': ['named?.isStored === true', 'false'],
    'replicas-with-different-forks-both-republish': [
      'await searches.others.withoutTheirEntries(chunks, entries)',
      'entries',
      'REPUBLISH-4',
    ],
  }),
  ...faultsIn('merge', REPUBLISHER, 'packages/streams/src/salvage/stream-republisher.test.ts', {
    'replicas-republish-at-once': ['gate?.whileLocked(record, sendFile, isContinued) ?? ', '', 'REPUBLISH-4'],
  }),
  ...faultsIn('merge', 'packages/streams/src/salvage/other-replicas.ts', STREAM_TEST, {
    'name-of-another-replica-is-not-recognised': ['.toSpliced(1, 1)', '', 'REPUBLISH-4'],
  }),
  ...faultsIn('merge', 'packages/streams/src/replica/save-tail.ts', STREAM_TEST, {
    'chunks-after-damage-raise-the-common-sequence': ['if (followsDamage)', 'if (false)', 'REPUBLISH-4'],
  }),
  ...faultsIn('merge', REPUBLISHER, STREAM_TEST, {
    'stream-message-is-lost-to-a-faster-publisher': [
      'await send(searches, source, undecided,',
      'await send(searches, source, [],',
    ],
    'republishes-under-stricter-retention': ['hasDiverged ? lost.limits : undefined', 'undefined'],
  }),
  ...faultsIn('merge', 'packages/streams/src/salvage/stored-copies.ts', STREAM_TEST, {
    'id-alone-identifies-a-saved-message': [
      'copy.checksum === entryChecksum(entry, this.#crc32)',
      'true',
      'REPUBLISH-1',
    ],
  }),
  ...faultsIn('merge', 'packages/streams/src/salvage/salvaged-ids.ts', STREAM_TEST, {
    'raised-sequence-discards-new-messages': [
      'checksums.get(id) !== entryChecksum(entry, this.#states.crc32)',
      'id > sequence',
    ],
  }),
  {
    name: 'merge/drops-messages-before-their-files-are-recorded',
    rules: ['SAVE-1'],
    file: 'packages/salvage/src/save-for-salvage.ts',
    original: 'if (history.dropped === undefined) await writeHistory(disk, { ...history, dropped })',
    faulty: '',
    test: 'packages/sim/src/salvage/keep-aside-crash.test.ts',
  },
  {
    name: 'merge/forgets-the-history-before-the-log-is-synced',
    rules: ['SAVE-2'],
    file: 'packages/salvage/src/drop-from-log.ts',
    original: 'await durable(messageLog)\n',
    faulty: '\n',
    test: 'packages/sim/src/salvage/keep-aside-crash.test.ts',
  },
  {
    name: 'merge/keeps-the-files-of-an-incomplete-attempt',
    rules: ['SAVE-3'],
    file: 'packages/salvage/src/save-for-salvage.ts',
    original: 'await store.clear(prefixOf(history))',
    faulty: '',
    test: 'packages/salvage/src/save-for-salvage.test.ts',
  },
  ...faultsIn('merge', 'packages/model/src/merge/prepare-merge.ts', 'packages/model/src/merge/merged-queues.test.ts', {
    'takes-a-renamed-queue-for-a-copy': ['withNamesFreedFirst(state, addressed)', 'addressed'],
  }),
]
