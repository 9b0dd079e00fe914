/** Faults in pausing and moving queues, in repairing replicas, and in the permissions of those actions. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const SIMULATION = 'test/sim/maintenance.test.ts'
const QUEUES = 'packages/broker/src/queues/directory/queue-maintenance.test.ts'
const MODEL = 'packages/model/src/apply/queue-maintenance.test.ts'
const GROWTH = 'packages/model/src/state/group-growth.test.ts'
const COPIES = 'packages/broker/src/queues/mirror/automatic-copies.test.ts'
const STAND_INS = 'packages/model/src/state/replaced-mirrors.test.ts'
const ALL_ROUTES = 'test/conformance/http/permissions.test.ts'
const ACTIONS = 'packages/operations/src/queues/queue-maintenance.ts'
const CONFIGURE = "permission: { tag: 'management', queue: 'configure' },\n"
const ANY_QUEUE = "permission: { tag: 'management' },\n"
const PAUSE = '  run: (context, _input, queue) => setPaused(context, queue, Date.now())'
const RESUME = '  run: (context, _input, queue) => setPaused(context, queue, undefined)'

export const MAINTENANCE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('maintenance', 'packages/model/src/state/placement.ts', SIMULATION, {
    'promotes-the-target-before-it-is-in-sync': ['if (!queue.syncSet.includes(to)) return current', '', 'PLACE-12'],
  }),
  ...faultsIn('maintenance', 'packages/model/src/state/placement.ts', MODEL, {
    'keeps-the-old-replica': ['isReplacing(move) ? withoutReplaced(led, move, index) : led', 'led'],
  }),
  ...faultsIn('growth', 'packages/model/src/state/placement.ts', GROWTH, {
    'grows-from-one-replica-to-two': ['size < TOLERANT_GROUP_SIZE ? 0 : size', 'size', 'PLACE-14'],
  }),
  ...faultsIn('growth', 'packages/broker/src/queues/mirror/mirror-fill.ts', COPIES, {
    'copies-into-an-alarm': ['isPaused ? 0 : ', '', 'AUTOCOPY-2'],
  }),
  ...faultsIn(
    'growth',
    'packages/streams/src/leader/replica-feed.ts',
    'packages/streams/src/leader/paused-growth.test.ts',
    {
      'copies-a-stream-into-an-alarm': ['if (this.isPaused) {', 'if (false) {', 'AUTOCOPY-2'],
    },
  ),
  ...faultsIn('growth', 'packages/model/src/state/placement.ts', STAND_INS, {
    'removes-a-mirror-before-its-replacement': [' || kept.includes(node)', '', 'PLACE-15'],
  }),
  ...faultsIn('growth', 'packages/model/src/apply/mirroring.ts', GROWTH, {
    'undoes-delete-member': [', isGrowing: undefined }', ' }', 'PLACE-14'],
  }),
  ...faultsIn('maintenance', 'packages/model/src/state/placement.ts', QUEUES, {
    'forgets-the-pause-in-a-failover': [
      '    leader: successor,\n',
      '    leader: successor,\n    pausedAtMs: undefined,\n',
    ],
  }),
  ...faultsIn('maintenance', 'packages/broker/src/queues/leader/local-queue.ts', QUEUES, {
    'opens-a-paused-queue-unpaused': [
      'this.machine.isPaused = record.pausedAtMs !== undefined\n    this.admission =',
      'this.admission =',
    ],
  }),
  ...faultsIn('maintenance', 'packages/queue/src/dispatcher.ts', QUEUES, {
    'delivers-while-paused': ['if (queue.isPaused) return true', '', 'QUEUE-13'],
    'answers-a-get-while-paused': ['queue.isHeld || this.#roster', 'this.#roster'],
  }),
  ...faultsIn('maintenance', 'packages/broker/src/queues/remote/peers/client/remote-consumer.ts', QUEUES, {
    'delivers-the-stash-while-paused': ['!this.#isPaused && ', ''],
  }),
  ...faultsIn('maintenance', 'packages/broker/src/queues/mirror/mirror-leader.ts', QUEUES, {
    'waits-for-a-former-leader-that-is-down': ['this.awaitsFormerLeader = this', 'this.awaitsFormerLeader ||= this'],
  }),
  ...faultsIn('maintenance', 'packages/model/src/schema/replica-count.ts', MODEL, {
    'forgets-the-former-group-size': ['queue.formerGroupSize ?? 0', '0'],
  }),
  ...faultsIn('permissions/maintenance', ACTIONS, ALL_ROUTES, {
    'pauses-any-queue': [CONFIGURE + PAUSE, ANY_QUEUE + PAUSE],
    'resumes-any-queue': [CONFIGURE + RESUME, ANY_QUEUE + RESUME],
    'lets-any-user-move-a-queue': ["{ tag: 'administrator' }", "{ tag: 'management' }"],
  }),
  ...faultsIn('permissions/maintenance', ACTIONS, 'test/conformance/http/exclusive-pause.test.ts', {
    'pauses-an-exclusive-queue': [' && !isAdministrator', ' && false'],
  }),
  ...faultsIn('permissions/maintenance', 'packages/operations/src/replicas/rebalance.ts', ALL_ROUTES, {
    'lets-any-user-repair': [
      "default(false), ...QUEUE_PATTERNS }),\n  destroys: false,\n  permission: { tag: 'administrator' }",
      "default(false), ...QUEUE_PATTERNS }),\n  destroys: false,\n  permission: { tag: 'management' }",
    ],
  }),
]
