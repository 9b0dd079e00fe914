/** Faults in the index ranges of queues (decision 0080). */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const RANGES_TEST = 'packages/model/src/history/index-ranges.test.ts'
const REUSE_TEST = 'packages/broker/src/formats/reused-indexes.test.ts'
const RESERVATIONS_TEST = `${QUEUES}/leader/indexes/index-reservations.test.ts`

export const INDEX_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('indexes', 'packages/model/src/history/index-ranges.ts', RANGES_TEST, {
    'begins-an-epoch-in-a-reserved-range': ['{ ...next, extraRanges }', 'next', 'RANGE-1'],
    'passes-the-safe-integers': ['Math.min(epoch + extraRanges, RANGE_MAX)', '(epoch + extraRanges)', 'RANGE-3'],
  }),
  ...faultsIn('indexes', 'packages/model/src/apply/mirroring.ts', RANGES_TEST, {
    'takes-a-reservation-back': [' || lastRange <= lastRangeOf(queue)', '', 'RANGE-2'],
  }),
  ...faultsIn('indexes', 'packages/model/src/state/alike-queues.ts', RANGES_TEST, {
    'shares-the-epoch-of-a-younger-queue': ['one.extraRanges === other.extraRanges &&', '', 'RANGE-1'],
  }),
  ...faultsIn('indexes', 'packages/model/src/history/common-epoch.ts', RANGES_TEST, {
    'shares-a-range-that-one-history-has-reserved': ['Math.min(endOfEpoch(one', 'Math.max(endOfEpoch(one', 'PLAN-3'],
  }),
  ...faultsIn('indexes', `${QUEUES}/leader/indexes/index-reservations.ts`, RESERVATIONS_TEST, {
    'reserves-nothing': ['if (!shortage.isProposing) this.#propose(queue, shortage)', '', 'RESERVE-1'],
    'accepts-publishes-beyond-its-range': ['lastIndex >= refusedFrom', 'false', 'RESERVE-2'],
    'refuses-publishes-during-a-rescue': ['shortage.sinceIndex + GRACE', '0', 'RESERVE-3'],
    'continues-after-the-last-known-index': ['lastIndex + gap', 'lastIndex', 'RESERVE-5'],
  }),
  ...faultsIn(
    'indexes',
    `${QUEUES}/remote/peers/server/producer-intake.ts`,
    `${QUEUES}/remote/peers/server/producer-intake.test.ts`,
    {
      'confirms-by-an-overflowed-last-index': ["isOfThatEpoch ? 'taken' : 'unknown'", "'taken'", 'FORWARD-5'],
    },
  ),
  ...faultsIn('indexes', `${QUEUES}/mirror/replica/replica.ts`, `${QUEUES}/mirror/replica/replica.test.ts`, {
    'trusts-reused-indexes': ['this.#reused?.removeFrom(runs) ?? runs', 'runs', 'REUSE-1'],
    'keeps-the-message-of-a-reused-index': ['this.#reused?.has(index) === true', 'false', 'REUSE-1'],
    'forgets-reused-indexes-in-a-restart': [
      'this.#reused === undefined ? this.#epoch : this.#sourceEpoch',
      'this.#epoch',
      'REUSE-2',
    ],
  }),
  ...faultsIn('indexes', 'packages/broker/src/formats/reused-indexes.ts', REUSE_TEST, {
    'returns-as-a-new-mirror': ['IndexRuns.of([0])', 'trusted', 'REUSE-3'],
  }),
  ...faultsIn('indexes', `${QUEUES}/directory/queue-parts.ts`, REUSE_TEST, {
    'compaction-revives-a-replaced-message': [
      'messages.positionOf(index) !== position',
      '!messages.holds(index)',
      'COMPACT-3',
    ],
  }),
]
