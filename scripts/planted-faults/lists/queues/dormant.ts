/** Faults in falling asleep, in waking, and in what a dormant queue does by itself. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const LOCAL = `${QUEUES}/leader`
const SCRIPTED = `${LOCAL}/dormant/dormant-queues.test.ts`
const DIFFERENTIAL = `${LOCAL}/dormant/dormancy-differential.test.ts`
const MEMORY = 'packages/amqp/src/connection/open-queue-memory.test.ts'

export const DORMANT_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('dormant', `${LOCAL}/local-queue.ts`, SCRIPTED, {
    'a-queue-sleeps-with-unacknowledged-messages': [
      'machine.unackedCount + machine.delayed.size + machine.endings.table.size === 0',
      'machine.delayed.size + machine.endings.table.size === 0',
      'DORMANT-1',
    ],
  }),
  ...faultsIn('dormant', `${LOCAL}/inheritance.ts`, DIFFERENTIAL, {
    'waking-forgets-the-deadlines': ['priorityOf(position), deadlineMs)', 'priorityOf(position))', 'DORMANT-2'],
  }),
  ...faultsIn('dormant', `${LOCAL}/inheritance.ts`, SCRIPTED, {
    'waking-forgets-what-was-delivered': ['    machine.reach.read(dormant.reached)\n', '', 'DORMANT-2'],
  }),
  ...faultsIn('dormant', `${LOCAL}/dormant-queue.ts`, SCRIPTED, {
    'a-dormant-queue-takes-duplicates': ['mayDeduplicate && publish.hasId(message)', 'false', 'DORMANT-3'],
    'an-append-writes-no-watermark': ['isPersistent && this.isDurable && !this.hasWatermark', 'false', 'DORMANT-4'],
    'an-append-records-no-ttl': ['if (this.#messages === undefined) this.beginEra()', '', 'DORMANT-4'],
    'an-append-sets-no-timer': ['times.setDeadline(this.uid, deadlineMs)', 'void times', 'DORMANT-5'],
  }),
  ...faultsIn('dormant', `${LOCAL}/dormant/dormant-state.ts`, SCRIPTED, {
    'a-start-keeps-the-id-of-a-lost-message': ['|| id.isTransient ||', '||', 'DORMANT-6'],
  }),
  ...faultsIn('dormant', `${LOCAL}/dormant/dormant-state.ts`, 'test/sim/transactional.test.ts', {
    'falling-asleep-drops-the-backlog': [
      'queue.forEachStored(0, ',
      'queue.forEachStored(queue.lastIndex, ',
      'DORMANT-2',
    ],
  }),
  ...faultsIn('dormant', `${QUEUES}/directory/roles/role-table.ts`, SCRIPTED, {
    'compaction-ignores-dormant-queues': [' ?? entry.dormant', '', 'DORMANT-7'],
  }),
  ...faultsIn('dormant', `${LOCAL}/dormant/open-queue-memory.ts`, MEMORY, {
    'no-queue-sleeps-early': ['return queue.bytes + replica.bytes > queue.limitBytes / 2', 'return false', 'OPENING-1'],
    'consumers-take-the-whole-share': ["purpose === 'consume' ?", 'false ?', 'OPENING-2'],
  }),
  ...faultsIn(
    'dormant',
    `${LOCAL}/dormant/open-queue-memory.ts`,
    'packages/broker/src/queues/remote/peer-memory.test.ts',
    {
      'consumers-ignore-the-replicas': [' ?? replicaRefusal', '', 'OPENING-6'],
    },
  ),
]
