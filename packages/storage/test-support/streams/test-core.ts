// The parts of a stream log without the `SegmentedLog` around them, for tests of a single upkeep job.
import { crc32 } from 'node:zlib'
import { SILENT_LOG } from '@warren/kernel'
import { LogDirectory } from '../../src/streams/files/log-directory.ts'
import { DamageList } from '../../src/streams/log/damage-list.ts'
import { LogCore } from '../../src/streams/log/log-core.ts'
import { recoverLog } from '../../src/streams/log/log-recovery.ts'
import { LogWriter } from '../../src/streams/log/log-writer.ts'
import { StateReplay } from '../../src/streams/log/state-replay.ts'
import { SharedResources } from '../../src/streams/shared/shared-resources.ts'
import type { TestStream } from './test-stream.ts'

/** Closes the stream's store and recovers its files. All chunks count as committed. */
export async function reopenAsCore({ store, site, settings, disk }: TestStream): Promise<LogCore> {
  await store.close()
  const shared = new SharedResources({
    disk: site.disk,
    crc32,
    clock: { nowMs: () => site.nowMs, wallMs: () => site.nowMs },
    log: SILENT_LOG,
    indexIntervalBytes: 200,
    readBytes: 1024,
    onFailure: (error) => site.failures.push(error),
  })

  const directory = new LogDirectory('s', shared)
  const damage = new DamageList(directory)
  const replay = new StateReplay(directory, damage)
  const writer = new LogWriter(directory, replay, await recoverLog(directory, replay))
  const core = new LogCore({ directory, damage, replay, writer }, settings)
  core.commitIndex = writer.durable.index
  disk.takeCalls()
  return core
}
