/**
 * Faults that prove that a simulator workload can fail. Each workload has one that most of its seeds catch, because any
 * change to the product changes what a given seed does.
 */

import { faultsIn, type PlantedFault } from '../../planted-fault.ts'
import { CLUSTER_FAULTS } from '../cluster.ts'
import { MIRROR_FAULTS } from '../mirror.ts'
import { SWITCHOVER_FAULTS } from '../operations/switchover.ts'
import { STANDBY_REPLICA_FAULTS } from '../queues/standby-replicas.ts'
import { STANDBY_STREAM_FAULTS } from '../standby/streams.ts'
import { STREAM_FAULTS } from '../streams.ts'
import { LOSS_RULE_FAULTS } from './loss-rules.ts'
import { SERVICE_RULE_FAULTS } from './service-rules.ts'
import { SHAPE_RULE_FAULTS } from './shape-rules.ts'
import { WAIT_RULE_FAULTS } from './wait-rules.ts'

const STANDBY_FAULTS = [...STANDBY_REPLICA_FAULTS, ...STANDBY_STREAM_FAULTS, ...SWITCHOVER_FAULTS]
const OTHER_FAULTS = [...CLUSTER_FAULTS, ...MIRROR_FAULTS, ...STREAM_FAULTS, ...STANDBY_FAULTS]

const testOf = (workload: string): string => `test/sim/${workload}.test.ts`

/** A fault of another list, which the workload must catch too. */
function alsoIn(workload: string, name: string): PlantedFault {
  const fault = OTHER_FAULTS.find((each) => each.name === name)
  if (fault === undefined) throw new Error(`the workload ${workload} names the unknown planted fault ${name}`)
  return { ...fault, name: `workloads/${workload}/${name.split('/').at(-1)}`, test: testOf(workload) }
}

function onlyIn(workload: string, file: string, patches: Parameters<typeof faultsIn>[3]): readonly PlantedFault[] {
  return faultsIn(`workloads/${workload}`, file, testOf(workload), patches)
}

export const WORKLOAD_FAULTS: readonly PlantedFault[] = [
  ...SERVICE_RULE_FAULTS,
  ...LOSS_RULE_FAULTS,
  ...onlyIn('upgrade', 'packages/model/src/apply/node.ts', {
    'an-upgraded-member-keeps-its-old-flags': ['featureFlags: command.featureFlags ?? [],', ''],
  }),
  ...onlyIn('metadata', 'packages/model/src/encoding/snapshot-reading.ts', {
    'a-snapshot-loses-the-history': ['  [22, enterChange],\n', '', 'CHANGES-1'],
  }),
  ...onlyIn('metadata', 'packages/server/src/lifecycle/history/lost-changes.ts', {
    'a-merge-loses-the-history': ['if (own.length === 0) return true', 'if (own.length >= 0) return true'],
  }),
  ...onlyIn('pair', 'packages/cluster/src/partition/pair/pair-rules.ts', {
    'both-sides-continue': [" || view.arbiters.some(({ kind }) => kind === 'nobody')", '', 'PAIR-2'],
    'a-ram-node-serves-when-cut-off': ["? 'serve' : 'pause'", "? 'serve' : 'serve'", 'PAIR-6'],
  }),
  ...WAIT_RULE_FAULTS,
  ...SHAPE_RULE_FAULTS,
  ...onlyIn('aged', 'packages/storage/src/messages/segments/addresses/page-numbers.ts', {
    'reuses-the-number-of-a-paged-out-page': [' || this.#pagedOut.has(number)', '', 'PAGENUMBER-2'],
  }),
  ...onlyIn('aged', 'packages/model/src/history/lineage.ts', {
    'uids-end-at-the-first-era': [
      'if (eraOf(index) === 0) return',
      'if (eraOf(index) > 0) throw new RangeError()\n  return',
    ],
  }),
  ...onlyIn('retention', 'packages/broker/src/dead-letters/unroutable-budget.ts', {
    'ignores-the-limit': ['if (leader === undefined) return', 'return', 'SIM-RETAIN-2'],
    'drops-within-the-limit': ['const shareBytes = shares.get(uid) ?? 0', 'const shareBytes = 0', 'SIM-RETAIN-1'],
  }),
  ...onlyIn('copies', 'packages/cluster/src/peers/process-guard.ts', {
    'accepts-every-process': ['address === undefined || this.#isAccepted(peer)', 'true', 'DUPLICATE-1'],
  }),
  ...onlyIn('unlike-nodes', 'packages/broker/src/queues/directory/roles/mirror-registry.ts', {
    'keeps-the-offset-of-the-session': ['if (replica !== undefined) replica.aheadMs = aheadMs', '', 'CLOCK-2'],
  }),
  ...onlyIn('unlike-nodes', 'packages/storage/src/streams/segmented-log.ts', {
    'never-reverses-a-chunk-time': ['lastTimeMs - timeMs > CLOCK_TOLERANCE_MS', 'false', 'CHUNKTIME-2'],
  }),
  ...onlyIn('unlike-nodes', 'packages/cluster/src/peers/peer-settings.ts', {
    'applies-its-own-ticktime': ['this.#reports.set(node, report)', 'this.#reports.set(node, undefined)', 'MIXED-1'],
  }),
  ...faultsIn(
    'images',
    'packages/server/src/lifecycle/removal/own-data.ts',
    'packages/sim/src/cluster/copies/copied-disks.test.ts',
    {
      'gives-up-other-definitions': [' && sharedHashes.includes(hashOf(metadata))', '', 'IMAGE-3'],
    },
  ),
  ...faultsIn(
    'detach',
    'packages/server/src/lifecycle/detach/detached-copy.ts',
    'packages/sim/src/cluster/copies/copied-disks.test.ts',
    {
      'forgets-the-id-of-the-message-log': ['identity.messageLogId ?? identity.id', 'identity.id', 'DETACH-2'],
    },
  ),
  alsoIn('metadata', 'cluster/sends-raft-messages-before-the-sync'),
  alsoIn('mirror', 'mirror/confirms-without-the-sync-set'),
  alsoIn('quorum', 'mirror/acknowledges-before-the-sync'),
  alsoIn('damaged', 'mirror/confirms-without-the-sync-set'),
  alsoIn('changed', 'mirror/confirms-without-the-sync-set'),
  alsoIn('zones', 'mirror/confirms-without-the-sync-set'),
  alsoIn('salvage', 'stream/commits-without-the-replicas'),
  ...onlyIn('members', 'packages/broker/src/queues/leader/inheritance.ts', {
    'new-leader-drops-the-backlog': [
      'machine.inherit(from.messages, from.lastIndex, take)',
      'machine.skipTo(from.lastIndex)',
    ],
  }),
  ...onlyIn('formation', 'packages/server/src/lifecycle/history/replaced-node.ts', {
    'discards-the-last-copy': [
      'await identity.rememberHistory({ metadata, partedOf: () => [], wasReplaced: true })',
      '',
      'WIPED-5',
    ],
  }),
  ...onlyIn('disks', 'packages/server/src/lifecycle/history/replaced-node.ts', {
    'republishes-outdated-replicas': ['[], wasReplaced: true })', '[] })', 'WIPED-5'],
  }),
  ...onlyIn('disks', 'packages/recovery/src/replicas/queue-verdict.ts', {
    'no-yielded-replica-takes-over': ['witness === undefined || isOvertaken', 'true', 'COMPARE-4'],
  }),
  ...onlyIn('disks', 'packages/recovery/src/disk/marker-verdict.ts', {
    'a-lagging-node-causes-no-marker': ['metadata.outOfSyncCount > 0', 'false', 'MAJORITY-4'],
  }),
  ...onlyIn('formation', 'packages/cluster/src/membership/membership-coordinator.ts', {
    'does-not-restore-the-replicas': ['this.#host.metadata.parameter(record) !== undefined', 'true', 'WIPED-4'],
  }),
  ...onlyIn('formation', 'packages/model/src/state/placement.ts', {
    'a-small-group-stays-small': ['Math.max(places.target, sizeToGrowTo(state, queue))', 'places.target', 'PLACE-14'],
  }),
  ...onlyIn('formation', 'packages/cluster/src/replicas/member-replacement.ts', {
    'old-disk-replaces-a-last-copy': ['if (isReturn) return', 'if (false) return', 'WIPED-6'],
  }),
  ...onlyIn('formation', 'packages/server/src/lifecycle/node-discovery.ts', {
    'serves-without-its-peers': ['broker.refuseConnections(AWAITS_PEER)', '', 'FORMATION-7'],
    'survivor-gives-up': ['peer === undefined || this.#dependencies', 'true || this.#dependencies', 'SEPARATE-8'],
    'stays-a-second-cluster': ['() => runner.restart()', '() => {}', 'SEPARATE-1'],
  }),
  ...onlyIn('formation', 'packages/server/src/lifecycle/formation/formation-rules.ts', {
    'two-nodes-stay-a-second-cluster': ['return !sharesMember &&', 'return false &&', 'SEPARATE-7'],
    'every-node-forms-a-cluster': ['if (first !== self) return', 'if (false) return', 'FORMATION-1'],
  }),
  ...onlyIn('sliced', 'packages/cluster/src/consensus/metadata-copy.ts', {
    'later-slices-have-no-events': ['applySlice(sliceQueues)', 'applySlice(sliceQueues).slice(0, 0)', 'SLICED-2'],
  }),
  ...onlyIn('groups', 'packages/model/src/state/groups/node-groups.ts', {
    'two-replicas-on-a-machine': ['if (!hasNodeGroups(state)) return candidates', 'return candidates', 'SIBLING-1'],
  }),
  ...onlyIn('once', 'packages/broker/src/queues/deduplication/deduplication.ts', {
    'stores-a-known-id-again': ['!isExempt && this.#takers.some((taker) => this.#isRemembered(taker, id))', 'false'],
  }),
  ...onlyIn('damaged', 'packages/broker/src/queues/directory/roles/damage-handler.ts', {
    'loss-is-not-reported': [
      'queue.note(...lostNote({ first, count, node, file, offset, foundMs: clock.wallMs() }))',
      '',
      'REPAIR-2',
    ],
  }),
  ...onlyIn('stalls', 'packages/cluster/src/membership/absences.ts', {
    'ends-an-absence-at-once': ['elapsedMs >= this.#timeoutMs() + (isBack ? CATCH_UP_MS : 0)', 'true', 'ABSENCE-7'],
  }),
  ...onlyIn('stalls', 'packages/session/src/consuming/consumers.ts', {
    'keeps-the-consumer-of-a-former-leader': ['return record.mirrors.length > 0', 'return false', 'ABSENCE-6'],
  }),
  ...onlyIn('stalls', 'packages/broker/src/queues/remote/peers/publish-replay.ts', {
    'loses-the-publishes-in-transit': ["this.#wait?.end('fulfilled')", 'this.drop()', 'REPLAY-1'],
  }),
  ...onlyIn('stalls', 'packages/broker/src/queues/remote/peers/replay-receiver.ts', {
    'enqueues-a-replayed-publish-again': ['if (this.#next < this.#firstNew) return false', '', 'REPLAY-2'],
  }),
  ...onlyIn('unconfirmed', 'packages/broker/src/queues/remote/peers/server/producer-intake.ts', {
    // Only the direct successor accepts the messages that a former leader forwards.
    'drops-publishes-after-two-moves': [
      '(flags & PRODUCE_LATE) !== 0 //',
      '(flags & PRODUCE_LATE) !== 0 || ((flags & PRODUCE_HAD) !== 0 && firstEpoch + 1 < queue.epoch) //',
      'FORWARD-1',
      'SIM-CAUSE-2',
    ],
  }),
  ...onlyIn('unconfirmed', 'packages/broker/src/queues/directory/message-dispatcher.ts', {
    'loses-waiting-publishes-silently': [
      'if (message.mayWait && this.waiting.mayReturn(target.record)) sorted.addAwaited(target)',
      'if (message.mayWait) return',
      'SIM-UNCONFIRMED-1',
    ],
  }),
  ...onlyIn('carried', 'packages/broker/src/queues/directory/message-dispatcher.ts', {
    'halves-the-delay': ['delayMs + Math.ceil(passedMs)', 'Math.ceil(delayMs / 2)'],
  }),
  ...onlyIn('combined', 'packages/session/src/publishing/special-message.ts', {
    'ignores-the-delivery-time': ['delayMs: scope.broker.dispatcher.delayFor(held.headers)', 'delayMs: 0'],
  }),
  ...onlyIn('combined', 'packages/model/src/routing/delay/held-message.ts', {
    'holds-a-message-for-no-queue': ['routingKey: first', "routingKey: ''"],
  }),
  ...onlyIn('greedy', 'packages/session/src/publishing/publisher.ts', {
    'publishes-never-wait-for-a-turn': [
      'this.#scope.mayRun() || end - start > DEFERRED_BYTES_MAX',
      'true',
      'REQUEST-4',
    ],
  }),
  ...onlyIn('greedy', 'packages/broker/src/turn.ts', {
    'deferred-deliveries-are-forgotten': ['else this.#deferred.add(member, source, false)', '', 'TURN-1'],
  }),
  alsoIn('standby', 'rounds/one-round-releases'),
  alsoIn('standby', 'standby-stream/delays-the-commit-point'),
  alsoIn('standby', 'standby-stream/receives-uncommitted-chunks'),
  alsoIn('standby', 'standby-stream/promotion-keeps-the-offsets'),
  ...onlyIn('standby', 'packages/broker/src/queues/standby/standby-replicas.ts', {
    'applies-settlements-at-once': [
      'this.deferred.settle(peer.node, copy, replica, first, count)',
      '[replica.settleRun(first, count), replica.flush()]',
      'STANDBYCOPY-1',
    ],
  }),
  ...onlyIn('standby', 'packages/standby/src/switchover/switchover-driver.ts', {
    'switchover-finishes-early': ['complete !== undefined : isCompleteWhilePaused', 'true : true', 'SWITCH-2'],
  }),
  ...onlyIn('standby', 'packages/cluster/src/peers/promotion-count.ts', {
    'old-site-wins-the-merge': [
      '(peer?.promotions ?? 0) - this.own',
      'this.own - (peer?.promotions ?? 0)',
      'PROMOTE-6',
    ],
  }),
  ...onlyIn('standby', 'packages/salvage/src/history/promotion-plan.ts', {
    'salvage-saves-too-little': ['promotedIndex + 1', 'promotedIndex + 3', 'PLAN-4'],
  }),
  ...onlyIn('http', 'packages/operations/src/node/taken-messages.ts', {
    'accepts-the-token-of-another-user': ['batch === undefined || batch.user !== user', 'batch === undefined'],
  }),
]
