/** Lists the saved messages and the waiting publishes in a data directory, so that a command that wipes it can name them. */
import { WaitingFolder } from '@warren/broker'
import type { Disk } from '@warren/kernel'
import type { SavedOnDisk } from '@warren/operations'
import { SalvageStore } from '@warren/salvage'
import { DivergedStreams } from '@warren/streams'
import type { ReadPorts } from './stored-metadata.ts'

/** Only while the application is stopped. Other nodes may have copies of the same messages. */
export async function savedOnDisk(
  disk: Disk,
  { crc32, log }: Pick<ReadPorts, 'crc32' | 'log'>,
): Promise<readonly SavedOnDisk[]> {
  const { entries } = await (await SalvageStore.open(disk)).entries()
  const { sets } = await DivergedStreams.open(disk, [], crc32)
  const waiting = new Map<string, SavedOnDisk>()
  const folder = await WaitingFolder.open({ disk, crc32, log, onFailure: () => {} }) // Only a write can fail.
  for (const { vhost, queues } of folder.takeFound().map(({ summary }) => summary)) {
    for (const [uid, count] of queues) {
      const key = `${uid} ${vhost}`
      const messages = (waiting.get(key)?.messages ?? 0) + count
      waiting.set(key, { vhost, queue: 'an unknown queue', messages, waitsFor: uid })
    }
  }
  return [
    ...waiting.values(),
    ...entries.map(({ facts: { vhost, queue, messages } }) => ({ vhost, queue, messages })),
    ...sets.all().map(({ stream, messages }) => ({ vhost: stream.vhost, queue: stream.name, messages })),
  ]
}
