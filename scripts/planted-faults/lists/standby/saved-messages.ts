/** Faults in the messages that only a lost site had: which are saved, and how an operator's decision is carried out. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const SALVAGE = 'packages/salvage/src'
const PLAN_TEST = `${SALVAGE}/history/promotion-plan.test.ts`
const SAVE_TEST = `${SALVAGE}/save-for-salvage.test.ts`
const COPIES_TEST = `${SALVAGE}/copies/saved-messages.test.ts`
const NODES_TEST = 'packages/sim/src/sites/saved-messages.test.ts'
const STREAMS = 'packages/streams/src'
const LIMITS_TEST = 'packages/sim/src/sites/saved-limits.test.ts'
const DELETIONS_TEST = 'packages/sim/src/sites/saved-deletions.test.ts'
const SPACE_TEST = 'packages/sim/src/sites/saved-without-space.test.ts'

export const SAVED_MESSAGE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('saved', `${SALVAGE}/formats/unrecorded-clears.ts`, `${SALVAGE}/formats/unrecorded-clears.test.ts`, {
    'an-old-file-restores-a-cleared-topic': ['isOldFile || ', '', 'DECISION-5'],
    'an-old-history-restores-a-cleared-topic': ['!metadata.featureFlags.has(FLAG)', 'false', 'DECISION-5'],
  }),
  ...faultsIn('saved', `${SALVAGE}/history/promotion-plan.ts`, PLAN_TEST, {
    'skips-the-first-lost-message': ['promotedIndex + 1', 'promotedIndex + 2', 'PLAN-4'],
    'trusts-the-index-of-a-later-leader': ['promotedEpoch <= sharedEpoch', 'true', 'PLAN-5'],
  }),
  ...faultsIn('saved', `${SALVAGE}/salvage-question.ts`, PLAN_TEST, {
    'trusts-the-index-of-another-promotion': ['sites.promotions === promotions + 1', 'true', 'PLAN-6'],
  }),
  ...faultsIn('saved', `${SALVAGE}/history/lost-history.ts`, PLAN_TEST, {
    'old-site-counts-as-promoted': [' && isInPromotedSite', '', 'SALVAGE-5'],
  }),
  ...faultsIn('saved', 'packages/model/src/state/placement.ts', PLAN_TEST, {
    'forgets-the-epoch-of-the-promotion': ['isOldestNeeded ? changedAt + 1 : 0', '0'],
  }),
  ...faultsIn('saved', `${SALVAGE}/save-for-salvage.ts`, SAVE_TEST, {
    'loses-a-prepared-commit': ["role === 'oldSite' && lost !== undefined", 'false'],
    'saves-a-decision-without-its-messages': ['savesAny && isSavedWhole(found)', 'false'],
  }),
  ...faultsIn('saved', 'packages/broker/src/queues/records/notes/standby-notes.ts', SAVE_TEST, {
    'standby-keeps-the-index-of-a-fork': ['if (index < from) return', 'if (true) return', 'RECEIVED-1'],
  }),
  ...faultsIn('saved', `${SALVAGE}/copies/saved-copy.ts`, COPIES_TEST, {
    'every-copy-is-listed': ['others.filter((other) => isAhead(other, copy))', 'others.slice(0, 0)', 'SAVED-1'],
    'decision-covers-other-messages': [
      'other.contents[origin] ?? []',
      'other.isResolved ? runs : (other.contents[origin] ?? [])',
      'SAVED-2',
    ],
    'two-histories-share-every-index': ['if (one.lineage === other.lineage) return true', 'return true', 'SAVED-3'],
    'leader-answers-for-a-parted-replica': [' && !leader.mayHaveMore.includes(mirror.node)', '', 'SAVED-4'],
  }),
  ...faultsIn('saved', `${SALVAGE}/copies/decision-file.ts`, COPIES_TEST, {
    'decision-is-not-stored': ['if (records.size > 0) {', 'if (false) {', 'DECISION-1'],
  }),
  ...faultsIn('saved', `${SALVAGE}/copies/copy-registry.ts`, COPIES_TEST, {
    'decision-is-forgotten-early': ['!needed.has(uid)', 'true', 'DECISION-2'],
    'copy-is-deleted-before-another-is-republished': [
      'copies.filter(({ isResolved }) => isResolved)',
      'copies',
      'DECISION-3',
    ],
  }),
  ...faultsIn('saved', `${SALVAGE}/file-attempts.ts`, NODES_TEST, {
    'old-site-republishes-by-itself': [" || tracked.entry.facts.promotion === 'oldSite'", '', 'SALVAGE-5'],
    'mirror-waits-for-a-lost-leader': [
      'const isAutomatic = !this.isShared(tracked)',
      'const isAutomatic = true',
      'SALVAGE-6',
    ],
  }),
  ...faultsIn('saved', 'packages/streams/src/salvage/saved-streams.ts', NODES_TEST, {
    'old-site-republishes-streams-by-itself': [' || this.#isOfOldSite(set)\n', '\n', 'DIVERGED-5'],
  }),
  ...faultsIn('saved', 'packages/mqtt-state/src/leader/retained-index.ts', NODES_TEST, {
    'old-retained-message-replaces-a-newer-one': ['if (isRepublished && ', 'if (false && ', 'RETAINED-4'],
  }),
  ...faultsIn('kept', 'packages/broker/src/queues/records/notes/standby-notes.ts', LIMITS_TEST, {
    'promoted-queue-drops-its-head': ['!change.isPlanned && hasLengthLimit(settings)', 'false', 'RECEIVED-3'],
  }),
  ...faultsIn('kept', 'packages/queue/src/lifecycle/exempt-messages.ts', LIMITS_TEST, {
    'promoted-queue-never-regains-its-limit': ['this.count -= 1', '', 'QUEUE-14'],
  }),
  ...faultsIn('kept', `${SALVAGE}/republish-file.ts`, LIMITS_TEST, {
    'old-messages-displace-newer-ones': ['if (!capacity.fits(queue, bodyBytes)) return QUEUE_FULL', '', 'BACKFILL-1'],
  }),
  ...faultsIn('kept', `${SALVAGE}/copies/republish-locks.ts`, `${SALVAGE}/copies/republish-locks.test.ts`, {
    'two-nodes-take-the-same-space': ['!== node) return false', '!== node) return true', 'BACKFILL-2'],
  }),
  ...faultsIn('kept', `${SALVAGE}/file-attempts.ts`, LIMITS_TEST, {
    'deleted-queue-returns': ['if (this.staysDeleted(tracked))', 'if (false)', 'DECISION-4'],
  }),
  ...faultsIn('kept', `${SALVAGE}/copies/copy-registry.ts`, `${SALVAGE}/kept-files.test.ts`, {
    'mirror-overtakes-its-leader': [
      'await this.#copiesOfLeader(leader.id, local)',
      '(await this.#copiesOfLeader(leader.id, local)) ?? []',
      'SALVAGE-3',
    ],
  }),
  ...faultsIn('kept', `${STREAMS}/salvage/file-plan.ts`, LIMITS_TEST, {
    'retention-removes-newer-messages': ["if (removed === 'newer') return NO_SPACE", '', 'NEWER-1'],
    'old-value-overrides-a-newer-one': ['!superseded.has(offset)', 'true', 'NEWER-2'],
  }),
  ...faultsIn('kept', `${STREAMS}/leader/chunk-intake.ts`, LIMITS_TEST, {
    'republished-value-counts-as-newer': ['if (endOffset === firstOffset) return', 'return', 'NEWER-2'],
  }),
  ...faultsIn('kept', `${STREAMS}/salvage/key-watches.ts`, LIMITS_TEST, {
    'old-value-overrides-a-concurrent-one': ['watch.keys.add(key)', '', 'WATCH-1'],
  }),
  ...faultsIn('kept', `${STREAMS}/replica/save-tail.ts`, `${STREAMS}/replica/local-replica.test.ts`, {
    'log-is-discarded-after-a-partial-save': ["outcome === 'interrupted'", 'false', 'TAIL-1'],
  }),
  ...faultsIn('kept', `${STREAMS}/replica/save-tail.ts`, SPACE_TEST, {
    'move-cuts-off-unsaved-chunks': [
      'cutOff({ index: from }',
      'cutOff({ index: Math.floor((firstIndex + from) / 2) }',
      'TAIL-2',
    ],
  }),
  ...faultsIn('kept', `${SALVAGE}/move-messages.ts`, SPACE_TEST, {
    'move-frees-no-space': ['await messageLog.freeSegments(segmentId)', '', 'SAVE-4'],
  }),
  ...faultsIn('kept', `${SALVAGE}/save-for-salvage.ts`, NODES_TEST, {
    'saved-messages-stay-in-the-log': ['isReported && !isCountedOn', 'false', 'SAVE-5'],
    'unnamed-queue-is-deleted': [' && !mayBeLastCopy', ''],
  }),
  ...faultsIn('kept', `${STREAMS}/salvage/diverged-streams.ts`, NODES_TEST, {
    'unnamed-stream-is-deleted': ['mayBeOmitted: true', 'mayBeOmitted: false'],
  }),
  ...faultsIn('kept', `${SALVAGE}/salvager.ts`, NODES_TEST, {
    'unnamed-copy-gets-no-name': ['found: names.get(uid)', 'found: undefined'],
  }),
  ...faultsIn('kept', `${STREAMS}/salvage/file-plan.ts`, DELETIONS_TEST, {
    'undoes-a-compacted-deletion': ['mayRestoreKeys && !saved.isForced', 'false', 'NEWER-3'],
  }),
  ...faultsIn('kept', 'packages/mqtt-state/src/leader/retained-index.ts', DELETIONS_TEST, {
    'undoes-a-cleared-topic': ['this.cleared.timeOf(topic) ?? 0', '0', 'RETAINED-4'],
  }),
  ...faultsIn('kept', `${SALVAGE}/republish-file.ts`, DELETIONS_TEST, {
    'undoes-a-forgotten-topic': ['<= horizonMs', '< 0', 'RETAINED-5'],
  }),
]
