/** Faults in online backup and restore. */
import type { PlantedFault } from '../../planted-fault.ts'

const SIMULATION = 'test/sim/backup.test.ts'
const SCRIPTED = 'packages/backup/src/backup.test.ts'
const FOLDER = 'packages/backup/src/queues'

export const BACKUP_FAULTS: readonly PlantedFault[] = [
  {
    name: 'backup/misses-a-message-that-leaves',
    rules: ['SNAPSHOT-2'],
    file: `${FOLDER}/node-snapshot.ts`,
    original: 'snapshot?.left(queue, index, position, ending, isDeadLettering)',
    faulty: '',
    test: SCRIPTED,
  },
  {
    name: 'backup/misses-the-messages-of-a-former-leader',
    file: 'packages/broker/src/queues/leader/local-queue.ts',
    original: 'this.#host.takeAll()',
    faulty: 'this.machine.takeAll()',
    test: SCRIPTED,
  },
  {
    name: 'backup/repeats-a-released-commit',
    file: `${FOLDER}/released-messages.ts`,
    original: 'if (release === undefined) return undefined',
    faulty: 'if (release === undefined || index > 0) return undefined',
    test: SIMULATION,
  },
  {
    name: 'backup/rerun-repeats-messages',
    file: `${FOLDER}/queue-restore.ts`,
    original: 'Math.max(parseProgress(this.#text).done, first)',
    faulty: 'first',
    test: SCRIPTED,
  },
  {
    name: 'backup/renamed-queues-share-their-progress',
    file: 'packages/backup/src/run/restore-backup.ts',
    original: 'restoreId: isMoved ?',
    faulty: 'restoreId: isMoved && number < 0 ?',
    test: SIMULATION,
  },
  {
    name: 'backup/replaces-a-retained-message-that-is-not-indexed',
    file: `${FOLDER}/retained-merge.ts`,
    original: 'recent.get(topic) ?? ',
    faulty: '',
    test: SCRIPTED,
  },
  {
    name: 'backup/keeps-a-replaced-retained-message',
    file: `${FOLDER}/queue-restore.ts`,
    original: 'this.#merge?.written(first, count)',
    faulty: '',
    test: SCRIPTED,
  },
  {
    name: 'backup/replaces-a-newer-offset',
    file: `${FOLDER}/stream-restore.ts`,
    original: '.has(name)) outdated += 1',
    faulty: '.size < 0) outdated += 1',
    test: SCRIPTED,
  },
  {
    name: 'backup/rerun-repeats-chunks',
    file: `${FOLDER}/stream-restore.ts`,
    original: 'chunkFirstOffset(chunk) >= progress.offset',
    faulty: 'chunkFirstOffset(chunk) >= 0',
    test: SCRIPTED,
  },
  {
    name: 'backup/new-leader-trusts-an-unsafe-batch',
    rules: ['RESTORE-1'],
    file: 'packages/broker/src/queues/records/notes/restore-notes.ts',
    original: 'count: Math.max(0, reached - first + 1)',
    faulty: 'count',
    test: SCRIPTED,
  },
  {
    name: 'backup/delivers-an-unsafe-batch',
    rules: ['RESTORE-4', 'DELIVERY-7'],
    file: 'packages/broker/src/queues/leader/pump/delivery-notes.ts',
    original: 'reach.ceiling = Math.min(reach.ceiling, lastIndex)',
    faulty: 'return',
    test: SCRIPTED,
  },
  {
    name: 'backup/forwards-an-unsafe-batch',
    rules: ['RESTORE-3', 'FORWARD-2'],
    file: 'packages/broker/src/queues/remote/resend/hand-on.ts',
    original: ' || isRestored(index)',
    faulty: '',
    test: SCRIPTED,
  },
  {
    name: 'backup/succeeds-before-the-offsets-are-safe',
    file: 'packages/backup/src/queues/stream-restore.ts',
    original: 'await this.#committed()\n    return { skipped: 0',
    faulty: 'return { skipped: 0',
    test: 'packages/backup/src/backup.test.ts',
  },
  {
    name: 'backup/retains-nothing-before-the-seal',
    rules: ['SNAPSHOT-1'],
    file: 'packages/backup/src/queues/node-snapshot.ts',
    original: 'this.#isSealed ? this.#queues.get(queue.uid) : this.#of(queue.uid)',
    faulty: 'this.#queues.get(queue.uid)',
    test: 'packages/backup/src/backup.test.ts',
  },
  {
    name: 'backup/omits-a-message-that-a-commit-rejects',
    rules: ['SNAPSHOT-1'],
    file: `${FOLDER}/queue-snapshot.ts`,
    original: " && ending !== 'rejected'",
    faulty: '',
    test: SCRIPTED,
  },
  {
    name: 'backup/restores-to-an-unstored-queue',
    rules: ['DRIVER-8'],
    file: 'packages/backup/src/node/backup-service.ts',
    original: ' || !metadata.isStored(uid)',
    faulty: '',
    test: SCRIPTED,
  },
]
