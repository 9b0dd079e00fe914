/** Faults in the detection of restored nodes, and in the definitions and stream offsets of a promoted site. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const RESTORED = 'packages/sim/src/sites/restored-nodes.test.ts'
const CATCH_UP = 'packages/sim/src/formation/interrupted-catch-up.test.ts'
const MAJORITY = 'packages/sim/src/formation/intact-majority.test.ts'
const EMPTY_VOTER = 'packages/sim/src/formation/empty-voter.test.ts'
const STREAM_MAJORITY = 'packages/sim/src/formation/stream-majority.test.ts'
const MISSING_REPLICA = 'packages/sim/src/formation/missing-replica.test.ts'
const LOCAL_REPLICA = 'packages/streams/src/replica/local-replica.test.ts'
const QUEUE_VERDICT = 'packages/recovery/src/replicas/queue-verdict.test.ts'
const START_INDEX = 'packages/server/src/lifecycle/history/start-index.test.ts'
const PEER_WATCH = 'packages/cluster/src/peers/peer-watch.test.ts'
const ERAS = 'packages/model/src/history/eras.test.ts'
const NAMED = 'packages/server/src/membership/named-node.test.ts'
const DETACHED = 'packages/server/src/lifecycle/detach/detached-copy.test.ts'
const PROMOTED = 'packages/sim/src/sites/promoted-history.test.ts'

export const HISTORY_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('history', 'packages/cluster/src/consensus/log-history.ts', RESTORED, {
    'terms-have-one-id': ['TERM_IDS = 2 ** 32', 'TERM_IDS = 1', 'DIVERGENCE-1'],
  }),
  ...faultsIn('history', 'packages/model/src/history/eras.ts', ERAS, {
    'two-eras-share-a-tag': ['while (used.has(tag))', 'while (false)', 'ERA-1'],
    'both-sides-choose-one-tag': ['(lineage + era * TAG_STEP)', '(era * TAG_STEP)', 'ERA-2'],
    'next-era-is-unknown': ['lastOwnedEra = lastEra + 1', 'lastOwnedEra = lastEra', 'ERA-3'],
  }),
  ...faultsIn('history', 'packages/model/src/history/lineage.ts', ERAS, {
    'index-overflows-into-the-lineage': ['if (eraOf(index) === 0) return', 'if (true) return', 'ERA-4'],
  }),
  ...faultsIn('history', 'packages/recovery/src/raft/divergence.ts', PROMOTED, {
    'a-promotion-counts-as-a-restore': [', ...forks)', ')', 'DIVERGENCE-2'],
  }),
  ...faultsIn('history', 'packages/cluster/src/peers/peer-watch.ts', PEER_WATCH, {
    'diverged-entries-are-accepted': [
      "'heartbeat' && this.#diverged.has(peer)",
      "'heartbeat' && false",
      'DIVERGENCE-3',
    ],
  }),
  ...faultsIn('history', 'packages/cluster/src/metadata-service.ts', RESTORED, {
    'diverged-messages-are-accepted': ['new ComparedLanes(lanes, this.#watch)', 'lanes', 'DIVERGENCE-3'],
  }),
  ...faultsIn('history', 'packages/standby/src/rounds/round-runner.ts', RESTORED, {
    'messages-leave-no-marker': ['cluster.markLog()', 'true', 'DIVERGENCE-5'],
  }),
  ...faultsIn('history', 'packages/server/src/lifecycle/identity-store.ts', RESTORED, {
    'restarts-hide-the-restore': ['unannounced?.last === previous', 'false', 'RESTORED-2'],
  }),
  ...faultsIn('history', 'packages/cluster/src/sites/standby-member.ts', RESTORED, {
    'restored-standby-continues': ['this.#options.onRestored()', 'return', 'LEARNER-7'],
  }),
  ...faultsIn('history', 'packages/cluster/src/membership/leader-duties.ts', PROMOTED, {
    'changes-are-forgotten-without-the-standby': ['index, this.#sharedWithStandby(member))', 'index)', 'MERGE-4'],
    'changes-are-forgotten-before-the-merge': [' && hasMerged', '', 'LEARNER-6'],
  }),
  ...faultsIn('history', 'packages/streams/src/protocol/offset-gaps.ts', PROMOTED, {
    'offsets-are-used-again': ['String(step * OFFSET_STEP)', "'0'", 'OFFSETGAP-1'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/replicas/queue-verdict.ts', MAJORITY, {
    'an-older-queue-leads': ["(queue, node)) === 'ahead'", "(queue, node)) === 'never'", 'COMPARE-1'],
    'a-lost-history-is-ahead': ['position.epoch <= epoch', 'position !== undefined', 'COMPARE-1'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/replicas/queue-verdict.ts', QUEUE_VERDICT, {
    'an-older-mirror-stays-complete': ['needsMajority(queue) ?', 'false ?', 'COMPARE-3'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/replicas/queue-verdict.ts', CATCH_UP, {
    'any-yielded-replica-takes-over': [
      'const own = wholePart(logs.own)',
      'const own = { ...wholePart(logs.own), epoch: Infinity }',
      'COMPARE-4',
    ],
  }),
  ...faultsIn('majority', 'packages/broker/src/queues/mirror/replica/replica.ts', CATCH_UP, {
    'a-synchronisation-hides-a-log': [
      'if (missing.size > 0) noteSynchronisation',
      'if (false) noteSynchronisation',
      'POSITION-8',
    ],
  }),
  ...faultsIn('majority', 'packages/recovery/src/disk/marker-verdict.ts', CATCH_UP, {
    'queues-ignore-the-markers': ['storedIndex > (isReported ? lastIndex : firstStart.index)', 'false', 'MARKER-1'],
  }),
  ...faultsIn('majority', 'packages/cluster/src/membership/leader-duties.ts', CATCH_UP, {
    'restarted-members-go-down-in-turn': ['restarted.length > 0 ?', 'false ?', 'OUTAGE-1'],
  }),
  ...faultsIn('majority', 'packages/broker/src/queues/mirror/replica/replica.ts', MAJORITY, {
    'a-mark-lasts-for-the-epoch': ['index > this.notes.unprovenIndex', 'false', 'POSITION-7'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/replicas/stream-verdict.ts', STREAM_MAJORITY, {
    'an-older-stream-leads': ['furthest?.node ?? self', 'self', 'LEAD-5'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/raft/raft-verdicts.ts', MAJORITY, {
    'a-learner-keeps-its-log': ["? 'always' :", "? 'asVoter' :", 'MAJORITY-2'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/raft/raft-verdicts.ts', EMPTY_VOTER, {
    'a-shorter-log-becomes-the-sole-voter': ['if (!hasLongestLog)', 'if (false)', 'MAJORITY-5'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/raft/raft-verdicts.ts', EMPTY_VOTER, {
    'a-voter-that-is-down-is-overridden': ['isEmptyNode(probe.answer)', 'true', 'MAJORITY-5'],
  }),
  ...faultsIn('majority', 'packages/server/src/lifecycle/history/log-markers.ts', MAJORITY, {
    'a-fork-leaves-no-marker': ['service.markLog()', 'true', 'MAJORITY-4'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/disk/marker-verdict.ts', MISSING_REPLICA, {
    'a-late-replica-causes-no-marker': ['metadata.outOfSyncCount > 0', 'false', 'MAJORITY-4'],
  }),
  ...faultsIn('majority', 'packages/server/src/lifecycle/history/log-markers.ts', MISSING_REPLICA, {
    'only-the-raft-leader-causes-markers': ['else askPeer(', 'else if (false) askPeer(', 'MAJORITY-4'],
  }),
  ...faultsIn('majority', 'packages/cluster/src/sites/log-marker.ts', MISSING_REPLICA, {
    'a-hung-node-empties-the-markers': ['isExemptFromMarkers(metadata, member)', 'false', 'MARKER-4'],
    'a-hung-node-counts-as-restored': ['members.map(', '[...metadata.members()].map(', 'MARKER-4'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/replicas/stream-verdict.ts', STREAM_MAJORITY, {
    'two-torn-writes-stop-a-stream': ['!mayDecideAmongCuts(evidence, answers)', 'true', 'LEAD-1'],
  }),
  ...faultsIn('majority', 'packages/salvage/src/history/salvage-plan.ts', MAJORITY, {
    'consumed-messages-are-republished': ['plan(restartIndex)', 'plan(0)', 'PLAN-8'],
  }),
  ...faultsIn('majority', 'packages/broker/src/queues/standby/fetching/replica-restore.ts', MAJORITY, {
    'settled-messages-are-restored': ['left.without(settled)', 'left', 'RESORT-13'],
  }),
  ...faultsIn('majority', 'packages/streams/src/replica/local-replica.ts', MAJORITY, {
    'two-epochs-share-an-id': ['.index >= divergedAt', '.index < 0', 'DIVERGED-6'],
  }),
  ...faultsIn('majority', 'packages/streams/src/replica/local-replica.ts', STREAM_MAJORITY, {
    'an-older-replica-stays-verified': ["await log.markUnverified('cut')", 'return', 'LEAD-6'],
  }),
  ...faultsIn('majority', 'packages/recovery/src/replicas/stream-verdict.ts', LOCAL_REPLICA, {
    'unverifies-a-replica-that-has-a-spare': [' && !hasSpareReplica(record)', '', 'LEAD-6'],
  }),
  ...faultsIn('majority', 'packages/streams/src/replica/local-replica.ts', LOCAL_REPLICA, {
    'a-session-counts-as-a-comparison': [
      'this.isCurrent = true\n',
      'this.isCurrent = this.isCompared = true\n',
      'LEAD-5',
    ],
  }),
  ...faultsIn('majority', 'packages/recovery/src/disk/marker-verdict.ts', STREAM_MAJORITY, {
    'markers-show-no-older-disk': ['storedIndex > firstStart.index', 'false', 'MARKER-1'],
  }),
  ...faultsIn('majority', 'packages/server/src/lifecycle/history/start-index.ts', STREAM_MAJORITY, {
    'an-interrupted-start-hides-an-older-disk': ['stored ?? start', 'start', 'MARKER-2'],
  }),
  ...faultsIn('majority', 'packages/server/src/lifecycle/history/start-index.ts', START_INDEX, {
    'a-refused-start-leaves-its-index': ['await removeStartIndex(directory).catch(ignoreFullDisk)', '', 'MARKER-3'],
  }),
  ...faultsIn('membership', 'packages/server/src/lifecycle/detach/detached-copy.ts', DETACHED, {
    'a-detached-copy-renames-its-commits': ['if (result[at + id.length] !== DOT) ', '', 'DETACH-1'],
  }),
  ...faultsIn('membership', 'packages/server/src/membership/membership-ports.ts', NAMED, {
    'joins-a-node-of-another-name': ['clusterPort: port, expectedName', 'clusterPort: port', 'NAMED-1'],
  }),
]
