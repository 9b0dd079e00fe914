/** Faults in the use of the other site's copy as a replica of last resort, and in the dry runs. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const MODEL_TEST = 'packages/model/src/state/sites/standby-restore.test.ts'
const NODES_TEST = 'packages/sim/src/sites/last-copy.test.ts'
const LEADER_TEST = 'packages/sim/src/sites/incomplete-leader.test.ts'
const SHORT_LOG_TEST = 'packages/sim/src/sites/shortened-log.test.ts'
const DAMAGE_TEST = 'packages/sim/src/sites/damaged-standby.test.ts'
const PLAN_TEST = 'packages/standby/src/switchover/switchover-plan.test.ts'

function faultsOf(file: string, test: string, patches: Parameters<typeof faultsIn>[3]): readonly PlantedFault[] {
  return faultsIn('last-copy', `packages/${file}`, test, patches)
}

export const LAST_COPY_FAULTS: readonly PlantedFault[] = [
  ...faultsOf('model/src/apply/node.ts', MODEL_TEST, {
    'removal-ignores-the-standby': ['needsRestore(state, left)', 'false', 'RESORT-1'],
    'start-ends-the-restore': ['if (queue.isRestoring === true) return\n  if (', 'if (', 'RESORT-2'],
    'new-site-loses-transient-exchanges': ['hasInheritedChain(own) ?', 'false ?', 'SITE-8'],
  }),
  ...faultsOf('model/src/apply/site.ts', MODEL_TEST, {
    'switchover-drops-former-mirrors': ["keepsCopies && mode === 'planned'", 'false', 'SITE-7'],
  }),
  ...faultsOf('model/src/state/sites/standby-restore.ts', LEADER_TEST, {
    'log-loss-restores-nothing': ['!complete.includes(node)', 'true', 'RESORT-9'],
    'promotion-uses-one-replica': ['replicas.length === 0', 'true', 'RESORT-10'],
  }),
  ...faultsOf('model/src/state/sites/standby-restore.ts', MODEL_TEST, {
    'forced-leader-restores-nothing': ['!completeReplicas(queue).includes(node)', 'false', 'RESORT-8'],
  }),
  ...faultsOf('server/src/lifecycle/history/peer-logs.ts', SHORT_LOG_TEST, {
    'snapshot-passes-for-a-crash': ['answer.ok ? answer.value : undefined', '0', 'PEERLOG-1'],
  }),
  ...faultsOf('model/src/standby/standby-replicas.ts', SHORT_LOG_TEST, {
    'log-loss-ignores-former-mirrors': ['leader ? parted : []', 'leader ? [] : []', 'RESORT-9'],
  }),
  ...faultsOf('standby/src/queue-restorer.ts', SHORT_LOG_TEST, {
    'restore-skips-stopped-mirrors': [
      'partedSourcesOf(record)',
      'partedSourcesOf(record).filter((node) => cluster.reachable(node))',
      'RESORT-6',
    ],
  }),
  ...faultsOf('model/src/apply/site.ts', MODEL_TEST, {
    'shortened-log-ranks-last': ['lacksFiles === true', 'true', 'RESORT-9'],
  }),
  ...faultsOf('streams/src/leader/log-restore.ts', SHORT_LOG_TEST, {
    'stream-without-source-is-unused': ['hasSource && ', '', 'RESORT-11'],
  }),
  ...faultsOf('recovery/src/replicas/stream-verdict.ts', LEADER_TEST, {
    'lost-stream-reuses-offsets': ['!needsRestore(evidence)', 'true', 'RESORT-11'],
  }),
  ...faultsOf('model/src/state/placement.ts', MODEL_TEST, {
    'listed-nodes-leave-no-mirror': ['if (isOfThisSite ||', 'if (true ||', 'PLACE-13'],
  }),
  ...faultsOf('model/src/dry-run/dry-run.ts', 'packages/model/src/dry-run/previews.test.ts', {
    'dry-run-misses-auto-delete-exchanges': ['...witnesses.deleted.values(), ', '', 'DRYRUN-1'],
  }),
  ...faultsOf('broker/src/queues/standby/fetching/replica-restore.ts', NODES_TEST, {
    'restore-ends-after-one-answer': ['wanted = rest', 'wanted = rest.without(rest)', 'RESORT-3'],
    'restore-omits-the-notes': ['await this.#takeNotes(furthest)', '{}', 'RESORT-3'],
  }),
  ...faultsOf('streams/src/leader/log-restore.ts', NODES_TEST, {
    'stream-restore-ends-after-one-batch': ['while (log.endIndex < longest', 'if (log.endIndex < longest', 'RESORT-5'],
  }),
  ...faultsOf('standby/src/queue-restorer.ts', NODES_TEST, {
    'restore-awaits-no-standby': ['node !== standby', 'true', 'RESORT-6'],
  }),
  ...faultsOf('standby/src/standby.ts', NODES_TEST, {
    'rebalance-awaits-no-copy': [' || complete === undefined', '', 'SITE-9'],
  }),
  ...faultsOf('standby/src/switchover/switchover-driver.ts', PLAN_TEST, {
    'switches-to-a-taken-port': ['if (problems.length > 0)', 'if (false)', 'SWITCH-6'],
  }),
  ...faultsOf('broker/src/queues/standby/fetching/message-repair.ts', DAMAGE_TEST, {
    'repair-names-one-queue': ['repair(position, holders,', 'repair(position, holders.slice(0, 1),', 'REPAIR-7'],
  }),
  ...faultsOf('operations/src/node/member-removal.ts', 'packages/operations/src/node/member-removal.test.ts', {
    'forgets-the-last-copy': ['if (down.length > 0)', 'if (false)', 'RESORT-7'],
  }),
]
