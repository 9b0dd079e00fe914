/** Faults in the message log and the Raft log. */
import type { PlantedFault } from '../planted-fault.ts'

export const STORAGE_FAULTS: readonly PlantedFault[] = [
  {
    name: 'storage/message-log-skips-the-sync',
    file: 'packages/storage/src/messages/writing/group-commit.ts',
    original: 'handle.sync((syncError) => {',
    faulty: '((done) => done(undefined))((syncError) => {',
    test: 'packages/storage/src/messages/durability.test.ts',
  },
  {
    name: 'storage/message-log-ignores-a-failed-sync',
    file: 'packages/storage/src/messages/writing/group-commit.ts',
    original:
      "if (syncError !== undefined) return this.#putAgain('syncing the log failed', syncError, handle, parts, block)",
    faulty: '',
    test: 'packages/storage/src/messages/message-log.test.ts',
  },
  {
    name: 'storage/new-segment-is-not-in-its-directory',
    file: 'packages/storage/src/messages/segments/segment-files.ts',
    original: 'await sync(handle)\n      await this.#disk.syncDirectory()',
    faulty: 'await sync(handle)',
    test: 'packages/storage/src/messages/durability.test.ts',
  },
  {
    name: 'storage/retires-a-segment-before-its-copies-are-synced',
    file: 'packages/storage/src/messages/upkeep/segment-retirement.ts',
    original: 'if (this.#options.durableSequence() < this.#barrier) return',
    faulty: '',
    test: 'packages/storage/src/messages/upkeep/segment-retirement.test.ts',
  },
  {
    name: 'storage/compaction-revives-settled-messages',
    file: 'packages/storage/src/messages/upkeep/compaction.ts',
    original: 'if (isSettled === undefined || !isSettled(uid, index)) this.#kept',
    faulty: 'this.#kept',
    test: 'packages/storage/src/messages/message-log.test.ts',
  },
  {
    name: 'storage/ignores-entry-checksums',
    file: 'packages/storage/src/messages/entries/entry-block.ts',
    original: 'if (!isEntryIntact(view, at, at + entryBytes, owner.seed)) return false',
    faulty: '',
    test: 'packages/storage/src/messages/message-log.test.ts',
  },
  {
    name: 'storage/recovery-trusts-the-page-cache',
    file: 'packages/storage/src/messages/recovery/log-recovery.ts',
    original: 'await write(handle, [bytes.subarray(this.#lastBlockAt, segment.end)], this.#lastBlockAt)',
    faulty: '',
    test: 'packages/sim/src/disk/failed-write.test.ts',
  },
  {
    name: 'storage/raft-log-skips-the-sync',
    file: 'packages/storage/src/raft/raft-log.ts',
    original: 'else file.sync((syncError) => (syncError === undefined ? resolve() : reject(syncError)))',
    faulty: 'else resolve()',
    test: 'packages/sim/src/disk/raft-log-crash.test.ts',
  },
  {
    name: 'storage/raft-recovery-trusts-the-page-cache',
    file: 'packages/storage/src/raft/raft-log.ts',
    original: 'if (recovered.blockSequence > 1) {',
    faulty: 'if (false) {',
    test: 'packages/sim/src/disk/failed-write.test.ts',
  },
  {
    name: 'storage/raft-log-takes-corruption-for-a-torn-write',
    file: 'packages/storage/src/raft/raft-file.ts',
    original: 'if (later >= 0) throw',
    faulty: 'if (false) throw',
    test: 'packages/storage/src/raft/raft-log.test.ts',
  },
  {
    name: 'storage/reuses-memory-that-a-socket-still-sends',
    file: 'packages/session/src/transport/gathered-write.ts',
    original: 'if (this.#buffers.pin(view)) this.#pinned.push(view)',
    faulty: '',
    test: 'packages/amqp/src/channel/delivering/large-messages.test.ts',
  },
  {
    name: 'storage/reuses-memory-that-a-lane-still-sends',
    file: 'packages/broker/src/queues/wire/batch-writer.ts',
    original: '      buffers.unpin(content)\n    }\n',
    faulty: '    }\n    buffers.unpin(content)\n',
    test: 'packages/amqp/src/channel/delivering/large-messages.test.ts',
  },
  {
    name: 'storage/adopts-memory-twice',
    file: 'packages/storage/src/messages/segments/buffer-pool.ts',
    original: '    lease.isAdoptable = false\n    lease.pins += 1',
    faulty: '    lease.pins += 1',
    test: 'packages/storage/src/messages/segments/buffer-pool.test.ts',
  },
  {
    name: 'storage/compacts-settled-messages-that-await-release',
    file: 'packages/storage/src/messages/upkeep/compaction.ts',
    original: ' || this.#pauses > 0',
    faulty: '',
    test: 'packages/storage/src/messages/upkeep/compaction.test.ts',
  },
]
