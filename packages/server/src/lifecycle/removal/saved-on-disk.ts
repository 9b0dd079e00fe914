/** Lists the saved messages in a data directory, so that a command that wipes it can name them. */
import type { Disk } from '@warren/kernel'
import type { SavedOnDisk } from '@warren/operations'
import { SalvageStore } from '@warren/salvage'
import { DivergedStreams } from '@warren/streams'
import type { ReadPorts } from './stored-metadata.ts'

/** Only while the application is stopped. Other nodes may have copies of the same messages. */
export async function savedOnDisk(disk: Disk, { crc32 }: Pick<ReadPorts, 'crc32'>): Promise<readonly SavedOnDisk[]> {
  const { entries } = await (await SalvageStore.open(disk)).entries()
  const { sets } = await DivergedStreams.open(disk, [], crc32)
  return [
    ...entries.map(({ facts: { vhost, queue, messages } }) => ({ vhost, queue, messages })),
    ...sets.all().map(({ stream, messages }) => ({ vhost: stream.vhost, queue: stream.name, messages })),
  ]
}
