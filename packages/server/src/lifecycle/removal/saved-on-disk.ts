/** Lists the saved messages in a data directory, so that a command that wipes it can name them. */
import type { Disk } from '@warren/kernel'
import type { SavedOnDisk } from '@warren/operations'
import { fastCrc32 } from '@warren/platform'
import { SalvageStore } from '@warren/salvage'
import { DivergedStreams } from '@warren/streams'

/** Only while the application is stopped. Other nodes may have copies of the same messages. */
export async function savedOnDisk(disk: Disk): Promise<readonly SavedOnDisk[]> {
  const { entries } = await (await SalvageStore.open(disk)).entries()
  const { sets } = await DivergedStreams.open(disk, [], fastCrc32)
  return [
    ...entries.map(({ facts: { vhost, queue, messages } }) => ({ vhost, queue, messages })),
    ...sets.all().map(({ stream, messages }) => ({ vhost: stream.vhost, queue: stream.name, messages })),
  ]
}
